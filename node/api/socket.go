package api

import (
	"fmt"
	"os"
	"path/filepath"
)

// maxSocketPath is a path length that fits in sockaddr_un on every system.
const maxSocketPath = 100

// ShortSocketPath returns an equivalent of path that fits in sockaddr_un. A long path is shortened through
// /proc/self/fd, and stays valid until release is called.
func ShortSocketPath(path string) (short string, release func(), err error) {
	if len(path) <= maxSocketPath {
		return path, func() {}, nil
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return "", nil, err
	}
	release = func() { _ = dir.Close() }
	short = filepath.Join(fmt.Sprintf("/proc/self/fd/%d", dir.Fd()), filepath.Base(path))
	if _, err := os.Stat(filepath.Dir(short)); err != nil {
		release()
		return "", nil, fmt.Errorf("the path of the socket is too long for this system: %s", path)
	}
	return short, release, nil
}
