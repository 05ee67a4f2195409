package peer

import (
	"debug/elf"
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"time"
)

// clockStub is machine code that replaces the vDSO's clock_gettime, which the Go runtime calls without a system
// call. It adds the number of seconds stored after it to the wall clock, and leaves other clocks alone.
var clockStub = []byte{
	0xb8, 0xe4, 0x00, 0x00, 0x00, //             mov  eax, SYS_clock_gettime
	0x0f, 0x05, //                               syscall
	0x85, 0xff, //                               test edi, edi (CLOCK_REALTIME is 0)
	0x75, 0x0a, //                               jne  ret
	0x48, 0x8b, 0x0d, 0x06, 0x00, 0x00, 0x00, // mov  rcx, [the seconds]
	0x48, 0x01, 0x0e, //                         add  [rsi], rcx
	0xc3,       //                               ret
	0x00, 0x00, // padding to a multiple of 8
}

// ShiftClock sets the wall clock of a Go program ahead of the machine's by d, in whole seconds, until the next call
// or until the program exits. Its timers and its monotonic clock are not affected, just as when a real clock is set.
func (p *Process) ShiftClock(d time.Duration) error {
	pid := fmt.Sprintf("/proc/%d/", p.Pid())
	caller, err := symbol(pid+"exe", "runtime.vdsoClockgettimeSym")
	if err != nil {
		return fmt.Errorf("shift the clock of %s: %w", p.Name, err)
	}
	end, err := vdsoEnd(pid + "maps")
	if err != nil {
		return fmt.Errorf("shift the clock of %s: %w", p.Name, err)
	}
	memory, err := os.OpenFile(pid+"mem", os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer memory.Close()
	// The last bytes of the vDSO's last page are unused.
	at := end - int64(len(clockStub)) - 8
	code := binary.LittleEndian.AppendUint64(clockStub[:len(clockStub):len(clockStub)], uint64(d/time.Second))
	if _, err := memory.WriteAt(code, at); err != nil {
		return err
	}
	_, err = memory.WriteAt(binary.LittleEndian.AppendUint64(nil, uint64(at)), caller)
	return err
}

// symbol returns the address of a variable in a program.
func symbol(program, name string) (int64, error) {
	file, err := elf.Open(program)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	all, err := file.Symbols()
	if err != nil {
		return 0, err
	}
	for _, s := range all {
		if s.Name == name {
			return int64(s.Value), nil
		}
	}
	return 0, fmt.Errorf("%s has no %s", program, name)
}

// vdsoEnd returns the end address of a process's vDSO.
func vdsoEnd(maps string) (end int64, err error) {
	content, err := os.ReadFile(maps)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(content)) {
		if strings.Contains(line, "[vdso]") {
			var begin int64
			_, err := fmt.Sscanf(line, "%x-%x", &begin, &end)
			return end, err
		}
	}
	return 0, fmt.Errorf("%s names no code of the kernel", maps)
}
