package main

import (
	"os"
	"strconv"
	"syscall"
)

// newSessionAttr has a process outlive the terminal that it is started from.
func newSessionAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// closeOnExecInherited keeps what this process was given beside its standard streams from those that it
// starts: the lock of a script, or a pipe that somebody reads to its end.
func closeOnExecInherited() {
	files, err := os.ReadDir("/dev/fd")
	if err != nil {
		return
	}
	for _, f := range files {
		if fd, err := strconv.Atoi(f.Name()); err == nil && fd > 2 {
			syscall.CloseOnExec(fd)
		}
	}
}
