//go:build unix

package filesys

import (
	"crypto/rand"
	"errors"
	"path/filepath"
	"syscall"
)

// OnDifferentMounts reports whether the directories a and b exist on different mounts, so that files cannot be renamed
// from one into the other. It writes nothing, and so works on a full disk.
func OnDifferentMounts(a, b string) bool {
	var statA, statB syscall.Stat_t
	if syscall.Stat(a, &statA) != nil || syscall.Stat(b, &statB) != nil {
		return false
	}
	// Bind mounts of one disk share a device number. Linux refuses a rename between them before it looks for the file.
	missing := rand.Text()
	return statA.Dev != statB.Dev ||
		errors.Is(syscall.Rename(filepath.Join(a, missing), filepath.Join(b, missing)), syscall.EXDEV)
}
