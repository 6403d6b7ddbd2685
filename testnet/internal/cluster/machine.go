//go:build linux

package cluster

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
)

// Directories of a machine.
const (
	HostsDir   = "/etc/containerd/certs.d"
	ContentDir = "/var/lib/containerd/io.containerd.content.v1.content"
	MountsDir  = "/var/lib/dockchain-mounts"
	DataDir    = "/var/lib/dockchain"
)

// ConfigFile is the configuration of a machine's containerd.
const ConfigFile = "/etc/containerd/config.toml"

// SystemCAs is a machine's trust store. At first it has only the CA of the cluster's registries.
const SystemCAs = "/etc/ssl/certs/ca-certificates.crt"

// MachineConfig describes a machine. The zero value is Debian's containerd.
type MachineConfig struct {
	// DiscardLayers sets containerd's discard_unpacked_layers, as on EKS, GKE and Talos.
	DiscardLayers bool
	// LocalPull sets use_local_image_pull, with which containerd pulls as it did before version 2.1.
	LocalPull bool
	// Early prepares containerd for the chart's early.enabled.
	Early bool
	// DiskSize is the size of the disk in bytes. Other files fill most of it. Default: 40 GB. See also [HostDisk].
	DiskSize int64
	// Prepare is called before containerd starts, unless it is nil.
	Prepare func(*Machine)
}

// A Machine runs containerd, and has the image of pod sandboxes.
type Machine struct {
	*host
	Addr netip.Addr

	clusterDNS *DNS
	containerd int // its process ID
}

const containerdConfig = `version = 3

[plugins.'io.containerd.cri.v1.images']
  discard_unpacked_layers = %t
  use_local_image_pull = %t

[plugins.'io.containerd.cri.v1.images'.pinned_images]
  sandbox = %q

[plugins.'io.containerd.cri.v1.images'.registry]
  config_path = %q

[plugins.'io.containerd.cri.v1.runtime']
  disable_apparmor = true
  restrict_oom_score_adj = true
`

// AddMachine starts a machine. The machines are named m1, m2 and so on.
func (c *Cluster) AddMachine(config MachineConfig) *Machine {
	c.t.Helper()
	c.machines++
	h := startHost(c.t, fmt.Sprint("m", c.machines), c.programs)
	addr := netip.AddrFrom4([4]byte{10, 77, 0, byte(10 + c.machines)})
	m := &Machine{host: h, Addr: addr, clusterDNS: c.ClusterDNS}

	c.connect(h, addr)
	if config.DiskSize != HostDisk {
		m.mountDisk(cmp.Or(config.DiskSize, 40e9))
	}
	m.WriteFile(ConfigFile, fmt.Sprintf(containerdConfig, config.DiscardLayers, config.LocalPull, pauseImage, HostsDir))
	m.script(`mkdir -p "$1"; chmod 700 /var/lib/containerd`, HostsDir)
	m.bypassMissingControllers()
	if config.Early {
		m.ConfigureEarly()
	}
	if config.Prepare != nil {
		config.Prepare(m)
	}
	m.StartContainerd()
	check(c.t, m.Pull(pauseImage, ""))
	return m
}

// StartContainerd starts containerd, and waits for its CRI service. AddMachine calls it the first time.
func (m *Machine) StartContainerd() {
	m.t.Helper()
	m.containerd = m.StartDaemon("containerd", "--log-level=warn")
	m.Await("containerd", func() bool {
		_, err := m.Try("cri", "remove", systemHost+"/absent:1") // does nothing, but needs the CRI service
		return err == nil
	})
}

// KillContainerd kills containerd. Its containers keep running.
func (m *Machine) KillContainerd() {
	m.t.Helper()
	m.kill(m.containerd)
}

// connect links a host to the hub's bridge, and lets it find and trust the registries.
func (c *Cluster) connect(h *host, addr netip.Addr) {
	c.t.Helper()
	// Only outside do both hosts have a process ID.
	runOutside(c.t, "nsenter", "--net", "--target", fmt.Sprint(c.hub.pid),
		"ip", "link", "add", h.Name, "up", "master", "lan", "type", "veth", "peer", "eth0", "netns", fmt.Sprint(h.pid))
	h.script(`
		ip link set eth0 up
		ip address add "$1/24" dev eth0
		ip route add default via "$2"
		echo "nameserver $2" >/etc/resolv.conf
		echo "$1 $3" >>/etc/hosts`, addr, gatewayAddr, h.Name)
	h.WriteFile(SystemCAs, c.Registry.CA())
}

// bypassMissingControllers lets containers start without their limits where cgroup version 2 has delegated no
// controllers to the sandbox. runc would refuse them.
func (m *Machine) bypassMissingControllers() {
	m.t.Helper()
	const controllers = "/sys/fs/cgroup/cgroup.controllers"
	if m.Exists(controllers) && !strings.Contains(m.ReadFile(controllers), "memory") {
		m.t.Logf("%s has no memory controller, so its containers have no limits", m.Name)
		m.script(`echo "$1" >/usr/local/bin/runc; chmod +x /usr/local/bin/runc`,
			"#!/bin/sh\n"+`exec crun --cgroup-manager=disabled "$@"`)
	}
}

// Pull pulls an image through CRI. login is USER:PASSWORD, or empty. It is safe for concurrent use.
func (m *Machine) Pull(ref, login string) error {
	_, err := m.Try("cri", "pull", ref, login)
	return err
}

// RemoveImage removes an image from containerd, as the kubelet's garbage collection does.
func (m *Machine) RemoveImage(ref string) {
	m.t.Helper()
	m.Run("cri", "remove", ref)
}

// PID returns the machine's process ID of a running container.
func (m *Machine) PID(container string) int {
	m.t.Helper()
	return parsePID(m.t, m.Run("cri", "pid", container))
}

// KillContainer kills a container's process, and waits until containerd has noticed.
func (m *Machine) KillContainer(container string) {
	m.t.Helper()
	m.kill(m.PID(container))
	m.Await("the end of "+container, func() bool {
		_, err := m.Try("cri", "pid", container)
		return err != nil
	})
}

// Log returns the output of a container since its last start.
func (m *Machine) Log(container string) string {
	m.t.Helper()
	return m.Run("cri", "logs", container)
}

// Get returns the body of an HTTP response from a port of the machine's address.
func (m *Machine) Get(port uint16, path string) string {
	m.t.Helper()
	address := netip.AddrPortFrom(m.Addr, port).String()
	client := http.Client{Transport: m.Transport(address), Timeout: timeout}
	defer client.CloseIdleConnections()
	resp, err := client.Get("http://" + address + path)
	check(m.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	check(m.t, err)
	return string(body)
}

// Dockchain runs a command of dockchain in the pod, like kubectl exec, and returns its stdout.
func (m *Machine) Dockchain(args ...string) string {
	m.t.Helper()
	return m.Run(append([]string{"cri", "exec", "node", "/dockchain"}, args...)...)
}
