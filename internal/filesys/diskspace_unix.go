//go:build linux || darwin

package filesys

import (
	"math"
	"syscall"
)

// SpaceOf returns the size and free space of the file system that contains dir.
func SpaceOf(dir string) (Space, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return Space{}, err
	}
	files := uint64(s.Ffree)
	if s.Files == 0 { // btrfs and others have no limit
		files = math.MaxUint64
	}
	return Space{Free: uint64(s.Bavail) * uint64(s.Bsize), Size: uint64(s.Blocks) * uint64(s.Bsize), Files: files}, nil
}
