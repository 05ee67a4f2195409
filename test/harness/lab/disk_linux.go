package lab

import (
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Disk delays the fsync and fdatasync calls of programs, with seccomp_unotify(2). Their other system calls run at
// full speed.
type Disk struct {
	Enter    []string     // a prefix that makes a command use this disk
	minDelay atomic.Int64 // the shortest delay of a sync
	jitter   atomic.Int64 // the longest random delay that is added to it
	Stalled  atomic.Bool  // no sync returns
	LogOnly  atomic.Bool  // only the syncs of a write-ahead log wait
	Delayed  atomic.Int64 // how many syncs had to wait
	// DatabaseOnly means that only the syncs of etcd's database wait. etcd holds all its locks meanwhile.
	DatabaseOnly atomic.Bool

	heals   atomic.Int64  // counts the calls of Heal
	socket  *net.UnixConn // receives the seccomp listener of each new process
	serving sync.WaitGroup
}

// onDisk is the first argument of the process that Disk.Enter starts.
const onDisk = "on-disk"

// EnterDisk must be the first call of a program that uses a Disk, because Disk.Enter runs that program again. In such
// a process it does not return.
func EnterDisk() {
	if len(os.Args) > 4 && os.Args[1] == onDisk {
		log.Fatal(execOnDisk(os.Args[2], os.Args[3] == "true", os.Args[4:]))
	}
}

// NewDisk returns a fast disk. With journal it also delays pwrite on files with O_DSYNC, as a single server's journal
// needs. That makes every other pwrite a little slower. Before Linux 5.19, the error is errors.ErrUnsupported.
func NewDisk(socket string, journal bool) (*Disk, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	d := &Disk{Enter: []string{self, onDisk, socket, fmt.Sprint(journal)}}
	d.socket, err = net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket})
	if err != nil {
		return nil, err
	}
	d.serving.Go(d.accept)
	out, err := (&Machine{Enter: d.Enter}).Command("true").CombinedOutput()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w: %w: %s", errors.ErrUnsupported, err, out), d.Close())
	}
	return d, nil
}

// Slow makes each sync take between least and most.
func (d *Disk) Slow(least, most time.Duration) {
	d.minDelay.Store(int64(least))
	d.jitter.Store(int64(most - least))
}

// Heal makes the disk fast, also for the syncs that are waiting.
func (d *Disk) Heal() {
	d.Slow(0, 0)
	d.Stalled.Store(false)
	d.heals.Add(1)
}

// Close must be called after the programs have ended.
func (d *Disk) Close() error {
	defer d.serving.Wait()
	d.Heal()
	return d.socket.Close()
}

func (d *Disk) accept() {
	for rights := make([]byte, unix.CmsgSpace(4)); ; {
		_, _, _, _, err := d.socket.ReadMsgUnix(make([]byte, 1), rights)
		if err != nil {
			return
		}
		messages, _ := unix.ParseSocketControlMessage(rights) // only execOnDisk sends
		listeners, _ := unix.ParseUnixRights(&messages[0])
		d.serving.Go(func() { d.serve(listeners[0]) })
	}
}

// serve handles the syncs of one process, until it ends.
func (d *Disk) serve(listener int) {
	defer unix.Close(listener)
	var syncs sync.WaitGroup
	defer syncs.Wait()
	ioctl := func(request uintptr, arg unsafe.Pointer) bool {
		for {
			_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), request, uintptr(arg))
			if errno != unix.EINTR {
				return errno == 0
			}
		}
	}
	for poll := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}; poll[0].Revents&unix.POLLHUP == 0; {
		_, err := unix.Poll(poll, -1)
		var call systemCall
		received := err == nil && poll[0].Revents&unix.POLLIN != 0 &&
			ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call))
		if !received {
			continue
		}
		syncs.Go(func() {
			spared := d.LogOnly.Load() && !call.onLog() || d.DatabaseOnly.Load() && !call.onDatabase()
			if call.syncs() && !spared {
				d.wait()
			}
			response := struct {
				id, _    uint64
				_, flags uint32
			}{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&response)) // fails if the process has ended
		})
	}
}

// systemCall is Linux's struct seccomp_notif.
type systemCall struct {
	id                   uint64
	thread, _, number, _ uint32
	_                    uint64
	args                 [6]uint64
}

func (c systemCall) syncs() bool {
	if c.number != unix.SYS_PWRITE64 {
		return true
	}
	info, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", c.thread, c.args[0])) // the process may have ended
	var position, flags int
	_, err := fmt.Sscanf(string(info), "pos: %d\nflags: %o", &position, &flags)
	return err == nil && flags&unix.O_DSYNC != 0
}

// onLog reports whether the call's file is a WAL of etcd, or a transaction log of ZooKeeper.
func (c systemCall) onLog() bool {
	path := c.path()
	return strings.HasSuffix(path, ".wal") || strings.Contains(path, "/log.")
}

func (c systemCall) onDatabase() bool { return strings.HasSuffix(c.path(), "/snap/db") }

func (c systemCall) path() string {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", c.thread, c.args[0])) // the process may have ended
	return path
}

func (d *Disk) wait() {
	heals := d.heals.Load()
	delay := time.Duration(d.minDelay.Load() + rand.N(d.jitter.Load()+1))
	if delay == 0 && !d.Stalled.Load() {
		return
	}
	d.Delayed.Add(1)
	for due := time.Now().Add(delay); delay > 0 && d.heals.Load() == heals; delay = time.Until(due) {
		left := unix.NsecToTimespec(int64(min(delay, 10*time.Millisecond)))
		_ = unix.Nanosleep(&left, nil) // time.Sleep rounds up to a millisecond
	}
	for d.Stalled.Load() {
		time.Sleep(10 * time.Millisecond)
	}
}

// execOnDisk replaces this process with a command whose syncs wait for the disk that listens at socket.
func execOnDisk(socket string, journal bool, command []string) error {
	runtime.LockOSThread() // the filter belongs to the thread
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FSYNC, Jt: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	if journal {
		filter = slices.Insert(filter, 1,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_PWRITE64, Jt: 3})
	}
	_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) // without it, only root may set a filter
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
		unix.SECCOMP_FILTER_FLAG_NEW_LISTENER|unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV,
		uintptr(unsafe.Pointer(&unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})))
	if errno != 0 {
		return fmt.Errorf("a slow disk needs seccomp and Linux 5.19: %w", errno)
	}
	program, pathErr := exec.LookPath(command[0])
	sender, socketErr := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	err := errors.Join(pathErr, socketErr,
		unix.Sendmsg(sender, []byte{0}, unix.UnixRights(int(listener)), &unix.SockaddrUnix{Name: socket}, 0))
	if err != nil {
		return err
	}
	return unix.Exec(program, command, os.Environ())
}
