//go:build linux || darwin

package store

import (
	"io/fs"
	"syscall"
)

// onDisk returns the disk usage of a file. Badger's files are sparse.
func onDisk(info fs.FileInfo) int64 {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return st.Blocks * 512
	}
	return info.Size()
}
