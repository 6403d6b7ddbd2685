//go:build linux

package cluster

import (
	"fmt"
	"strings"
)

// kubeletConfig keeps the default thresholds for evictions.
const kubeletConfig = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: %s
clusterDNS: [%s]
clusterDomain: cluster.local
authentication: {webhook: {enabled: false}, anonymous: {enabled: true}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
failSwapOn: false
makeIPTablesUtilChains: false
oomScoreAdj: 0
protectKernelDefaults: true
`

// kubeletSysctls are the settings that a kubelet would change for the whole kernel, with the values that it wants.
var kubeletSysctls = map[string]int{
	"/proc/sys/kernel/keys/root_maxbytes": 25000000,
	"/proc/sys/kernel/keys/root_maxkeys":  1000000,
	"/proc/sys/kernel/panic":              10,
	"/proc/sys/kernel/panic_on_oops":      1,
	"/proc/sys/vm/overcommit_memory":      1,
	"/proc/sys/vm/panic_on_oom":           0,
}

// AddMachine starts a machine with a kubelet, and waits until its Node is ready.
func (k *Kubernetes) AddMachine(config MachineConfig, kubeletFlags ...string) *Machine {
	k.t.Helper()
	prepare := config.Prepare
	config.Prepare = func(m *Machine) {
		pods := m.addPodNetwork()
		for _, h := range []*host{k.hub, k.Control.host} {
			h.Run("ip", "route", "add", pods, "via", m.Addr.String())
		}
		if prepare != nil {
			prepare(m)
		}
	}
	m := k.Cluster.AddMachine(config)
	k.link(m.host, "kubelet")
	k.writeKubeconfig(m.host, m.Name)
	m.startKubelet(kubeletFlags)
	m.Await("the Node to be ready", func() bool {
		var node Object
		return k.Get("/api/v1/nodes/"+m.Name, &node) == nil && node.Is("Ready")
	})
	return m
}

func (m *Machine) startKubelet(flags []string) {
	m.t.Helper()
	for path, value := range kubeletSysctls {
		m.script(`cover=$(mktemp -p /run); echo "$2" >"$cover"; mount --bind "$cover" "$1"`, path, value)
	}
	m.script(`touch /dev/kmsg; openssl rand -hex 16 >/etc/machine-id`)
	m.WriteFile("/etc/kubelet.yaml", fmt.Sprintf(kubeletConfig, runtimeEndpoint, clusterDNSAddr))

	m.checkIsolation()
	check(m.t, checkCovers(m.ReadFile("/proc/1/mounts")))
	m.StartDaemon(append([]string{
		"kubelet", "--config=/etc/kubelet.yaml", "--kubeconfig=" + kubeconfigFile, "--node-ip=" + m.Addr.String(),
	}, flags...)...)
}

// checkCovers returns an error unless the mounts, in the format of /proc/mounts, protect the kernel's settings.
func checkCovers(mounts string) error {
	got := map[string]string{}
	for line := range strings.Lines(mounts) {
		if f := strings.Fields(line); len(f) > 3 {
			got[f[1]], _, _ = strings.Cut(f[2]+" "+f[3], ",") // a later mount hides an earlier one
		}
	}
	want := map[string]string{"/proc/sys": "proc ro", "/sys": "sysfs ro"}
	for path := range kubeletSysctls {
		want[path] = "tmpfs rw"
	}
	for path := range want {
		if got[path] != want[path] {
			return fmt.Errorf("refusing to start a kubelet: %s is mounted as %q, want %q", path, got[path], want[path])
		}
	}
	return nil
}
