//go:build unix

package machine

import (
	"os"
	"syscall"
)

// isProtected reports whether path exists, and only root and this process's user can write to it.
func isProtected(path string) bool {
	info, err := os.Stat(path)
	if err != nil || info.Mode()&0o022 != 0 {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && (stat.Uid == 0 || int(stat.Uid) == os.Geteuid())
}
