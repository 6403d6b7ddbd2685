package main

import (
	"context"
	"path"
	"strconv"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// A mirroredCluster is a cluster whose machines run dockchain's pod, or Spegel.
type mirroredCluster struct {
	*cluster.Cluster
	t        testing.TB
	machines []*cluster.Machine
	name     string // ours or spegel
	daemons  string // pgrep's pattern for the mirror's processes
}

// buildSpegel returns the paths of Spegel and of the containerd that both clusters use. Spegel needs containerd 2.2 or
// later, which Debian may not have.
func (r *rig) buildSpegel(ctx context.Context) (programs []string, err error) {
	for _, pkg := range []string{
		"github.com/spegel-org/spegel",
		"github.com/containerd/containerd/v2/cmd/containerd",
		"github.com/containerd/containerd/v2/cmd/containerd-shim-runc-v2",
	} {
		program, err := r.build(ctx, spegel, pkg, path.Base(pkg))
		if err != nil {
			return nil, err
		}
		programs = append(programs, program)
	}
	return programs, nil
}

// addMachines starts n machines in c with the given programs installed.
func addMachines(c *cluster.Cluster, n int, programs []string) (machines []*cluster.Machine) {
	install := func(m *cluster.Machine) {
		for _, program := range programs {
			m.Install(program)
		}
	}
	for range n {
		machines = append(machines, c.AddMachine(cluster.MachineConfig{DiskSize: cluster.HostDisk, Prepare: install}))
	}
	return machines
}

func startDockchain(t testing.TB, c *cluster.Cluster, machines []*cluster.Machine) mirroredCluster {
	for _, m := range machines {
		m.StartPod(cluster.Manifest(t))
	}
	c.AwaitSite(machines...)
	return mirroredCluster{Cluster: c, t: t, machines: machines, name: ours, daemons: "^dockchain"}
}

const (
	spegelPeers = "spegel.example"
	// spegelProbe is Spegel's readiness probe in bash. The machines have no HTTP client.
	spegelProbe = `exec 3<>/dev/tcp/127.0.0.1/5000 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && grep '200 OK' <&3`
)

// startSpegelDaemon gives Spegel more than its default of 20 ms to find a peer, because it would miss some on shared
// cores.
func startSpegelDaemon(m *cluster.Machine) {
	m.StartDaemon(spegel, "registry", "--mirror-resolve-timeout=200ms",
		"--bootstrap-kind=dns", "--dns-bootstrap-domain="+spegelPeers)
}

// startSpegel runs Spegel outside a pod.
func startSpegel(t testing.TB, c *cluster.Cluster, machines []*cluster.Machine) mirroredCluster {
	for _, m := range machines {
		c.MachineDNS.Add(spegelPeers, m.Addr)
		m.Run(spegel, "configuration", "--mirror-targets=http://127.0.0.1:5000")
		startSpegelDaemon(m)
	}
	for _, m := range machines {
		m.Await("Spegel", func() bool {
			_, err := m.Try("bash", "-c", spegelProbe)
			return err == nil
		})
	}
	return mirroredCluster{Cluster: c, t: t, machines: machines, name: spegel, daemons: "^spegel"}
}

func (c mirroredCluster) check(err error) {
	if err != nil {
		c.t.Fatalf("%s: %v", c.name, err)
	}
}

// sum runs a shell command on m, and adds up an awk expression over the lines of its output.
func (c mirroredCluster) sum(m *cluster.Machine, command, expression string) float64 {
	out := m.Run("bash", "-o", "pipefail", "-c", command+" | awk '{n += "+expression+"} END {print n}'")
	n, err := strconv.ParseFloat(strings.TrimSpace(out), 64)
	c.check(err)
	return n
}

// cpu returns the CPU seconds that the mirror has used on m.
func (c mirroredCluster) cpu(m *cluster.Machine) float64 {
	return c.sum(m, "pgrep "+c.daemons+" | xargs -I PID sh -c 'cat /proc/PID/task/*/schedstat'", "$1 / 1e9")
}

// memory returns the mirror's anonymous resident memory on m, in MiB.
func (c mirroredCluster) memory(m *cluster.Machine) float64 {
	return c.sum(m, "pgrep "+c.daemons+" | xargs -I PID grep RssAnon /proc/PID/status", "$2") / 1024
}

// disk returns the disk usage of containerd and the mirror on m, in MiB.
func (c mirroredCluster) disk(m *cluster.Machine) float64 {
	return c.sum(m, "du -skx /var/lib/containerd /var/lib/dockchain", "$1") / 1024
}
