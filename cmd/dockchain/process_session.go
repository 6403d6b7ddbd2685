package main

import (
	"os"
	"strconv"
	"syscall"
)

// newSessionAttr returns attributes that start a process in a new session, so that it outlives the terminal.
func newSessionAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// closeOnExecInherited marks all descriptors above stderr close-on-exec, so that child processes do not hold the
// caller's locks or pipes open.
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
