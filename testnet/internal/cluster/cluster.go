//go:build linux

// Package cluster runs dockchain's pod on machines with a real containerd, for tests and benchmarks. It needs root.
//
//	cluster.Build(t, dir, "")
//	c := cluster.New(t, dir)
//	m := c.AddMachine(cluster.MachineConfig{})
//	m.StartPod(cluster.Manifest(t))
//	image := c.Registry.Push(cluster.OpenHost+"/app:1", layer)
//	err := m.Pull(image.Ref, "")
//
// Each machine is a sandbox of Debian unstable. One more sandbox, the hub, connects them, and has the registries and
// the name servers. No route leaves this network. A [Cluster] starts pods through CRI. [Kubernetes] adds a control
// plane and kubelets to it.
//
// Methods without an error result fail the [testing.TB] that was passed to [New], whose cleanup removes everything.
package cluster

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
)

// The hub's addresses.
var (
	gatewayAddr    = netip.MustParseAddr("10.77.0.1") // also the machines' name server, and the team's registries
	clusterDNSAddr = netip.MustParseAddr("10.96.0.10")
	publicAddr     = netip.MustParseAddr("11.0.0.1") // programs treat it as public, as in package netns
)

// A Cluster is a network of machines, with their registries and name servers.
type Cluster struct {
	Registry *Registry
	// MachineDNS is in the machines' resolv.conf, and knows the registries.
	MachineDNS *DNS
	// ClusterDNS is in the pod's resolv.conf, and knows the registries and the Service of the peers.
	ClusterDNS *DNS

	t        testing.TB
	programs string
	hub      *host
	machines int
}

// New returns a cluster without machines. programs is a directory that [Build] has filled.
func New(t testing.TB, programs string) *Cluster {
	t.Helper()
	hub := startHost(t, "hub", programs)
	hub.script(`
		ip link add lan up type bridge
		ip link set lan address 02:00:00:00:00:01 # or it would change as machines are added
		ip address add "$1/24" dev lan
		ip address add "$2" dev lo
		ip address add "$3" dev lo`, gatewayAddr, clusterDNSAddr, publicAddr)
	c := &Cluster{
		Registry:   startRegistry(hub, programs),
		MachineDNS: startDNS(hub, gatewayAddr),
		ClusterDNS: startDNS(hub, clusterDNSAddr),
		t:          t,
		programs:   programs,
		hub:        hub,
	}
	for name, addr := range registryAddrs {
		c.MachineDNS.Add(name, addr)
		c.ClusterDNS.Add(name, addr)
	}
	return c
}

// AwaitSite waits until the node of each machine sees the others as running members.
func (c *Cluster) AwaitSite(machines ...*Machine) {
	c.t.Helper()
	for _, m := range machines {
		m.Await(fmt.Sprint(len(machines), " members"), func() bool {
			return strings.Count(m.Dockchain("status", "--site"), " running") >= len(machines)
		})
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
