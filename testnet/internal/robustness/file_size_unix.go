//go:build unix

package robustness

import (
	"io/fs"
	"syscall"
)

// sizeOnDisk returns the size of a file without its holes, which an interrupted download leaves.
func sizeOnDisk(info fs.FileInfo) int64 {
	return min(info.Size(), 512*info.Sys().(*syscall.Stat_t).Blocks)
}
