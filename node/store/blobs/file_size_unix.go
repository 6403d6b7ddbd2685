//go:build linux || darwin

package blobs

import (
	"io/fs"
	"syscall"
)

// onDisk returns the size of a file, less its holes.
func onDisk(info fs.FileInfo) int64 {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return min(info.Size(), st.Blocks*512)
	}
	return info.Size()
}
