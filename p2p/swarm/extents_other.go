//go:build !linux

package swarm

import "os"

// dataExtents reports the first size bytes as one extent, because holes are detected only on Linux.
func dataExtents(_ *os.File, size int64, found func(from, to int64)) error {
	if size > 0 {
		found(0, size)
	}
	return nil
}
