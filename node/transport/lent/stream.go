package lent

import (
	"io"
	"os"
	"strconv"
	"strings"
)

// IsStream reports whether path names an inherited file descriptor, such as /dev/stdin or a shell's <(…), and returns
// its number.
func IsStream(path string) (fd int, ok bool) {
	switch path {
	case "/dev/stdin":
		return 0, true
	case "/dev/stdout":
		return 1, true
	case "/dev/stderr":
		return 2, true
	}
	for _, dir := range []string{"/dev/fd/", "/proc/self/fd/"} {
		if n, found := strings.CutPrefix(path, dir); found {
			fd, err := strconv.Atoi(n)
			return fd, err == nil && fd >= 0
		}
	}
	return 0, false
}

// readable returns a file from which the node can read the inherited descriptor fd. Anything but a regular file is
// copied through a new pipe: a blocking read of the original could not be interrupted, and its mode must not change
// because other processes share it.
func readable(fd int, name string) (*os.File, error) {
	f, err := inherited(fd, name)
	if err != nil || isRegular(f) {
		return f, err
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	go func() {
		_, _ = io.Copy(w, f) // on error, the node sees truncated input
		_ = w.Close()
		_ = f.Close()
	}()
	return r, nil
}

// writable returns a file through which the node can write to the inherited descriptor fd. name labels fd in errors.
// Unless fd is a regular file, the output is copied through a new pipe. After closing the file, call ended to wait
// until all output has been copied.
func writable(fd int, name string) (_ *os.File, ended func() error, err error) {
	f, err := inherited(fd, name)
	if err != nil || isRegular(f) {
		return f, func() error { return nil }, err
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	out := make(chan error, 1)
	go func() {
		_, err := io.Copy(f, r)
		_ = r.Close()
		_ = f.Close()
		out <- err
	}()
	return w, func() error { return <-out }, nil
}

func isRegular(f *os.File) bool {
	st, err := f.Stat()
	return err == nil && st.Mode().IsRegular()
}
