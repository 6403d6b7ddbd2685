//go:build linux

package cluster

import (
	"os"
	"strings"

	"github.com/dockchains/dockchain/internal/testenv"
)

const snapshotterPod = "dockchain-mounts"

// ConfigureEarly adds the chart's early.toml to containerd's configuration, for its next start.
func (m *Machine) ConfigureEarly() {
	m.t.Helper()
	text, err := os.ReadFile(testenv.ModulePath("cmd/release/chart/files/early.toml"))
	check(m.t, err)
	withoutSystemd := strings.Replace(string(text), "SystemdCgroup = true", "SystemdCgroup = false", 1)
	m.WriteFile(ConfigFile, m.ReadFile(ConfigFile)+withoutSystemd)
}

// StartSnapshotter starts the snapshotter's pod of a chart with early.enabled, and waits until containerd reaches it.
// Its container is named mounts.
func (m *Machine) StartSnapshotter(manifest string) {
	m.t.Helper()
	m.startPod(snapshotterPod, podOf(m.t, manifest, snapshotterPod))
	m.Await("containerd to reach the snapshotter", func() bool {
		m.PID("mounts") // ends the test early if it has crashed
		// Unlike view, prepare protects the snapshot from containerd's garbage collector.
		_, err := m.Try("ctr", "snapshots", "--snapshotter=dockchain", "prepare", "probe")
		return err == nil
	})
	m.Run("ctr", "snapshots", "--snapshotter=dockchain", "remove", "probe")
}

// StopSnapshotter ends the snapshotter's pod gracefully, and removes it.
func (m *Machine) StopSnapshotter() {
	m.t.Helper()
	m.Run("cri", "stop", snapshotterPod)
}
