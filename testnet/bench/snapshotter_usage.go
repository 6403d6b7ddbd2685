package main

import (
	"fmt"
	"testing"
	"time"
)

// number runs a shell script, and returns the number at the start of its output.
func (m *labMachine) number(t testing.TB, script string) (n float64) {
	_, err := fmt.Sscan(m.Run("sh", "-c", script), &n)
	fatalIf(t, err)
	return n
}

// cpu returns the CPU seconds of the machine's daemons and containers, with either version of cgroups.
func (m *labMachine) cpu(t testing.TB) float64 {
	if m.Exists("/sys/fs/cgroup/cgroup.controllers") {
		return m.number(t, `sed -n 's/^usage_usec//p' /sys/fs/cgroup/cpu.stat`) / 1e6
	}
	return m.number(t, `cat /sys/fs/cgroup/*/cpuacct.usage`) / 1e9
}

// written returns the megabytes that the machine's processes have written to files on the disk, less those that they
// deleted before the kernel stored them. A process that has ended counts for its parent.
func (m *labMachine) written(t testing.TB) float64 {
	return m.number(t, `cat /proc/[0-9]*/io | awk '/^write_bytes/ {n += $2} /^cancelled/ {n -= $2} END {print n / 1e6}'`)
}

// cached returns the megabytes that the machine has in the page cache, with either version of cgroups.
func (m *labMachine) cached(t testing.TB) float64 {
	if m.Exists("/sys/fs/cgroup/cgroup.controllers") {
		return m.number(t, `sed -n 's/^file //p' /sys/fs/cgroup/memory.stat`) / 1e6
	}
	return m.number(t, `sed -n 's/^total_cache //p' /sys/fs/cgroup/memory/memory.stat`) / 1e6
}

// sent returns the megabytes that the machine's network has sent.
func (m *labMachine) sent(t testing.TB) float64 {
	return m.number(t, `tr : ' ' </proc/net/dev | awk '{n += $10} END {print n / 1e6}'`)
}

// diskUsage returns the megabytes of Docker, containerd, the node and the mount service. The logs get the details.
func (m *labMachine) diskUsage(t testing.TB) float64 {
	return m.number(t, "cd /var/lib; du -cxd3 -B1000000 docker containerd dockchain | tee "+daemonLogs+"/disk | tail -n1")
}

// awaitSteadyDisk waits until nothing more is written or freed.
func (m *labMachine) awaitSteadyDisk(t testing.TB) {
	used, changed := m.diskUsage(t), time.Now()
	m.Await("a steady disk usage", func() bool {
		if now := m.diskUsage(t); now != used {
			used, changed = now, time.Now()
		}
		return time.Since(changed) > 2*mountGrace
	})
}

// logProcesses prints the CPU time of each daemon and its ended children, since it started.
func (l *snapshotterLab) logProcesses(m *labMachine) {
	l.r.logf("user+system seconds:%s", m.Run("sh", "-c", `cat $(ls -v /proc/[0-9]*/stat) |
		awk '$2 ~ /dock|containerd\)|spegel/ {printf " %s %.2f+%.2f", $2, ($14 + $16) / 100, ($15 + $17) / 100}'`))
}
