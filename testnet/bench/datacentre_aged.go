package main

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const (
	// agedFree is the free percentage of each disk before a pull, and evictionThreshold the kubelet's default limit.
	agedFree, evictionThreshold = 17, 15
	// On this disk, containerd's blobs and files fit above the threshold, but another copy of the image does not.
	agedDisk = 27e9
)

// agedPulls pulls a new image on five machines at once, whose disks are as full as the kubelet keeps them.
func (r *rig) agedPulls(t testing.TB, image debianFiles, s series) {
	lab := t.TempDir()
	cluster.Build(t, lab, r.binary)
	c := cluster.New(t, lab)
	var machines []*cluster.Machine
	for range clusterMachines {
		machines = append(machines, c.AddMachine(cluster.MachineConfig{DiskSize: agedDisk}))
	}
	p := clusterPull{startDockchain(t, c, machines), c.Registry.Push(cluster.OpenHost+"/debian:1", image.layers()...)}
	var watches []func() float64
	for _, m := range machines {
		c.LimitLink(m, fastLinkRate)
		m.LeaveFree(agedFree)
		watches = append(watches, m.WatchDisk())
	}
	p.pull("", machines...)
	var pressed float64
	for _, stop := range watches {
		lowest := stop()
		r.logf("at least %.2f %% of the disk stayed free", lowest)
		if lowest < evictionThreshold {
			pressed++
		}
	}
	s.add("datacentre/aged/copies", p.copies())
	s.add("datacentre/aged/pressure", pressed)
}
