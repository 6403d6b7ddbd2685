//go:build unix

package lent

import (
	"os"
	"syscall"
)

// Works reports whether this platform can pass file descriptors.
const Works = true

// rightsTo returns an SCM_RIGHTS control message for f.
func rightsTo(f *os.File) (b []byte, err error) {
	c, err := f.SyscallConn() // Fd would switch the file to blocking mode
	if err != nil {
		return nil, err
	}
	err = c.Control(func(fd uintptr) { b = syscall.UnixRights(int(fd)) })
	return b, err
}

// received returns the first file in the SCM_RIGHTS messages in b, or nil. It closes any others. name becomes the
// file's Name.
func received(b []byte, name string) *os.File {
	all, err := syscall.ParseSocketControlMessage(b)
	if err != nil {
		return nil
	}
	var f *os.File
	for _, m := range all {
		fds, err := syscall.ParseUnixRights(&m)
		if err != nil {
			continue
		}
		for _, fd := range fds {
			if f != nil {
				_ = syscall.Close(fd)
				continue
			}
			f = os.NewFile(uintptr(fd), name)
		}
	}
	return f
}

// inherited returns a duplicate of fd, a descriptor inherited from the parent process. name labels the file in errors.
func inherited(fd int, name string) (*os.File, error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	own, err := syscall.Dup(fd)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	syscall.CloseOnExec(own)
	return os.NewFile(uintptr(own), name), nil
}
