//go:build linux || darwin

package blobs

import (
	"time"

	"golang.org/x/sys/unix"
)

// changeTime returns a file's ctime, which every write updates and no program can set.
func changeTime(path string) (time.Time, bool) {
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		return time.Time{}, false
	}
	return time.Unix(st.Ctim.Unix()), true
}
