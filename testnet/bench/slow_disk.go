package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const blkioRoot = "/sys/fs/cgroup/blkio"

// A slowDisk is ext4 on a loop device in memory. The processes in its cgroup share slowDiskRate and slowDiskWrites for
// what they sync. The kernel's own writeback is counted, but not limited.
type slowDisk struct {
	t      testing.TB
	dir    string // the mount point
	device string // MAJOR:MINOR
	cgroup string
}

// newSlowDisk mounts a disk until t ends. The processes that use it must end before.
func newSlowDisk(t testing.TB) *slowDisk {
	d := &slowDisk{t: t, dir: t.TempDir()}
	own := regexp.MustCompile(`:blkio:(.*)`).FindStringSubmatch(d.shell("cat /proc/self/cgroup"))
	if own == nil {
		t.Fatal("a slow disk needs the controller blkio of cgroup version 1; choose rows with -run")
	}
	d.cgroup = d.shell(`mktemp -d "$1/dockchain-bench.XXXXXX"`, filepath.Join(blkioRoot, own[1]))
	t.Cleanup(func() { d.report(os.Remove(d.cgroup)) })
	d.device = d.shell(`
		file=$(mktemp -p /dev/shm)
		trap 'rm "$file"' EXIT
		mkfs.ext4 -qF -E lazy_itable_init=1,lazy_journal_init=1 "$file" 64G >&2
		mount -o loop,noinit_itable "$file" "$1"
		mountpoint -d "$1"`, d.dir)
	t.Cleanup(func() { d.report(runQuietly("unmounting a disk", exec.Command("umount", "--lazy", d.dir))) })
	d.shell(`echo "$2 $3" >"$1/blkio.throttle.write_bps_device"; echo "$2 $4" >"$1/blkio.throttle.write_iops_device"`,
		d.cgroup, d.device, strconv.Itoa(slowDiskRate), strconv.Itoa(slowDiskWrites))
	return d
}

func (d *slowDisk) report(err error) {
	if err != nil {
		d.t.Error(err)
	}
}

// shell runs a script with the arguments $1, $2 and so on, and returns its output.
func (d *slowDisk) shell(script string, args ...string) string {
	var stderr strings.Builder
	cmd := exec.CommandContext(d.t.Context(), "sh", append([]string{"-euc", script, "sh"}, args...)...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		d.t.Fatalf("%s: %v\n%s", script, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// within returns a prefix that runs a command under the disk's limits.
func (d *slowDisk) within() []string {
	return []string{"sh", "-ec", `echo $$ >"$0/cgroup.procs"; exec "$@"`, d.cgroup}
}

// limitProcess puts p under the disk's limits.
func (d *slowDisk) limitProcess(p *process) {
	d.shell(`echo "$2" >"$1/cgroup.procs"`, d.cgroup, fmt.Sprint(p.cmd.Process.Pid))
}

// limitMachine puts the running processes of m under the disk's limits. Version 1 passes no limit on to a pod's cgroup.
func (d *slowDisk) limitMachine(m *cluster.Machine) {
	d.shell(`for pid in $(find "$2" -name cgroup.procs -exec cat {} +); do
		echo "$pid" >"$1/cgroup.procs" || [ ! -e "/proc/$pid" ]; done`, d.cgroup, m.Root()+blkioRoot)
}

// sync writes all pending data at full speed, and frees the memory of deleted files.
func (d *slowDisk) sync() { d.shell(`sync -f "$1"; fstrim "$1"`, d.dir) }

// written returns the megabytes that have reached the device.
func (d *slowDisk) written() float64 {
	sectors, err := strconv.ParseFloat(d.shell(`awk '{print $7}' "/sys/dev/block/$1/stat"`, d.device), 64)
	d.report(err)
	return sectors * 512 / oneMB
}
