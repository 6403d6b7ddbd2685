//go:build linux

package cluster

import (
	"slices"
	"strings"
	"testing"
)

func TestCheckCovers(t *testing.T) {
	mounts := []string{"proc /proc/sys proc ro,relatime 0 0", "sysfs /sys sysfs ro,relatime 0 0"}
	for path := range kubeletSysctls {
		mounts = append(mounts, "tmpfs "+path+" tmpfs rw,relatime 0 0")
	}
	all := strings.Join(mounts, "\n")
	check(t, checkCovers(all))
	for i, mount := range mounts {
		if checkCovers(strings.Join(slices.Concat(mounts[:i], mounts[i+1:]), "\n")) == nil {
			t.Errorf("no error without %q", mount)
		}
	}
	if checkCovers(all+"\nproc /proc/sys proc rw 0 0") == nil {
		t.Error("no error with a writable /proc/sys on top")
	}
}
