package server

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// Usage is what a process, or several, have used.
type Usage struct {
	CPU time.Duration // since it started, user and system, in steps of 10 ms
	RSS int64         // bytes of memory that it has now
	// Anonymous is RSS without mapped files, which the kernel can drop.
	Anonymous int64
}

const clockTick = 10 * time.Millisecond // USER_HZ is 100 on every Linux of today

// Usage returns what the server has used, with all its processes.
func (s *Server) Usage() (all Usage, err error) {
	for _, p := range s.processes {
		u, err := UsageOf(p.Pid())
		if err != nil {
			return all, err
		}
		all.CPU += u.CPU
		all.RSS += u.RSS
		all.Anonymous += u.Anonymous
	}
	return all, nil
}

// Own returns what this process, the load generator, has used.
func Own() (Usage, error) { return UsageOf(os.Getpid()) }

// UsageOf returns what a process has used.
func UsageOf(pid int) (u Usage, err error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return u, err
	}
	// The second field is the program's name in parentheses and may hold anything.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 13 {
		return u, fmt.Errorf("/proc/%d/stat has %d fields", pid, len(fields))
	}
	for _, field := range fields[11:13] { // utime and stime
		ticks, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return u, err
		}
		u.CPU += time.Duration(ticks) * clockTick
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return u, err
	}
	for name, size := range map[string]*int64{"VmRSS:": &u.RSS, "RssAnon:": &u.Anonymous} {
		_, rest, _ := strings.Cut(string(status), name)
		if _, err := fmt.Sscanf(rest, "%d kB", size); err != nil {
			return u, fmt.Errorf("%s of %d: %w", name, pid, err)
		}
		*size <<= 10
	}
	return u, nil
}
