//go:build linux

package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

const staticPodDir = "/etc/kubernetes/manifests/"

const kubeletConfig = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
staticPodPath: %s
containerRuntimeEndpoint: %s
clusterDNS: [%s]
clusterDomain: cluster.local
fileCheckFrequency: 2s
authentication: {webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
address: 127.0.0.1
readOnlyPort: 10255
cgroupDriver: cgroupfs
failSwapOn: false
makeIPTablesUtilChains: false
oomScoreAdj: 0
protectKernelDefaults: true
localStorageCapacityIsolation: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 1Mi}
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

func (m *Machine) startKubelet(program string) {
	m.t.Helper()
	for path, value := range kubeletSysctls {
		m.script(`cover=$(mktemp -p /run); echo "$2" >"$cover"; mount --bind "$cover" "$1"`, path, value)
	}
	m.script(`mkdir -p "$1"; touch /dev/kmsg; openssl rand -hex 16 >/etc/machine-id`, staticPodDir)
	m.WriteFile("/etc/kubelet.yaml", fmt.Sprintf(kubeletConfig, staticPodDir, runtimeEndpoint, clusterDNSAddr))
	m.Install(program)

	m.checkIsolation()
	check(m.t, checkCovers(m.ReadFile("/proc/1/mounts")))
	m.StartDaemon("kubelet", "--config=/etc/kubelet.yaml", "--node-ip="+m.Addr.String())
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

// kubeletRunner runs static pods.
type kubeletRunner struct{ *host }

func (r kubeletRunner) start(name, file string) {
	r.t.Helper()
	r.Run("mv", file, staticPodDir+name)
	r.Await("the pod "+name+" to be ready", func() bool {
		containers := r.containers(name)
		if slices.ContainsFunc(containers, containerStatus.hasCrashed) {
			r.t.Fatalf("%s: the pod %s has crashed: %+v", r.Name, name, containers)
		}
		return len(containers) > 0 && !slices.ContainsFunc(containers, func(c containerStatus) bool { return !c.Ready })
	})
}

func (r kubeletRunner) stop(name string) {
	r.t.Helper()
	r.Run("rm", staticPodDir+name)
	filter := fmt.Sprintf(`labels."io.kubernetes.pod.name"==%s-%s`, name, r.Name)
	r.Await("the pod "+name+" to end", func() bool {
		running := r.Run("ctr", "--namespace=k8s.io", "tasks", "list", "--quiet")
		ids := strings.Fields(r.Run("ctr", "--namespace=k8s.io", "containers", "list", "--quiet", filter))
		return !slices.ContainsFunc(ids, func(id string) bool { return strings.Contains(running, id) })
	})
}

type containerStatus struct {
	Name      string
	Ready     bool
	LastState struct{ Terminated struct{ ExitCode int } }
}

func (c containerStatus) hasCrashed() bool { return c.LastState.Terminated.ExitCode != 0 }

// containers returns the status of a pod's containers, or nil if the kubelet does not tell it yet.
func (r kubeletRunner) containers(pod string) []containerStatus {
	r.t.Helper()
	client := http.Client{Transport: r.transport("127.0.0.1:10255"), Timeout: timeout}
	defer client.CloseIdleConnections()
	resp, err := client.Get("http://localhost/pods")
	if err != nil {
		return nil
	}
	defer resp.Body.Close()
	var list struct {
		Items []struct {
			Metadata struct{ Name string }
			Status   struct{ InitContainerStatuses, ContainerStatuses []containerStatus }
		}
	}
	check(r.t, json.NewDecoder(resp.Body).Decode(&list))
	for _, item := range list.Items {
		if item.Metadata.Name == pod+"-"+r.Name {
			return append(item.Status.InitContainerStatuses, item.Status.ContainerStatuses...)
		}
	}
	return nil
}
