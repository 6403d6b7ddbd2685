//go:build linux

package cluster

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/retry"
)

// Disk is the mount point of the file system that a machine's kubelet watches.
const Disk = "/var/lib"

// HostDisk is the DiskSize of a machine that writes to the real disk, as benchmarks need.
const HostDisk = -1

// agedPercent is how much of a new machine's disk is free. The kubelet keeps used machines between 15 and 20 %.
const agedPercent = 19

// mountDisk mounts a sparse file at [Disk], so that evictions do not depend on how full the real disk is.
func (m *Machine) mountDisk(size int64) {
	m.t.Helper()
	// The kernel postpones detaching the device until the machine has ended.
	runOutside(m.t, "sh", "-euc", `
		truncate --size="$3" "$0"
		mkfs.ext4 -q -m 0 -O ^has_journal "$0"
		device=$(losetup --find --show "$0")
		trap 'losetup --detach "$device"' EXIT
		cp -a "$device" "/proc/$1/root/dev/"
		nsenter --all --root --wd --target "$1" mount -o nobarrier,noinit_itable "$device" "$2"`,
		filepath.Join(m.t.TempDir(), "disk"), fmt.Sprint(m.pid), Disk, fmt.Sprint(size))
	m.script(`mkdir -m 700 "$1/containerd"; mkdir "$1/logs" /var/log/pods; mount --bind "$1/logs" /var/log/pods`, Disk)
	m.LeaveFree(agedPercent)
}

// LeaveFree resizes a file so that percent of the machine's disk are free.
func (m *Machine) LeaveFree(percent float64) {
	m.t.Helper()
	m.script(`rm -f "$1/ballast"; fallocate -l $(($(stat -fc "(%a - %b * $2 / 10000) * %S" "$1"))) "$1/ballast"`,
		Disk, int(100*percent))
}

// freePercent returns how much of the machine's disk is free, or 0 if that is unknown.
func (m *Machine) freePercent() float64 {
	space, _ := filesys.SpaceOf(fmt.Sprintf("/proc/%d/root%s", m.pid, Disk))
	return 100 * float64(space.Free) / float64(max(space.Size, 1))
}

// WatchDisk returns a function that returns the lowest free percentage of m's disk since this call.
func (m *Machine) WatchDisk() (stop func() float64) {
	ctx, cancel := context.WithCancel(m.t.Context())
	lowest := m.freePercent()
	var wg sync.WaitGroup
	wg.Go(func() {
		for retry.Sleep(ctx, 5*time.Millisecond) {
			lowest = min(lowest, m.freePercent())
		}
	})
	return func() float64 {
		cancel()
		wg.Wait()
		return lowest
	}
}
