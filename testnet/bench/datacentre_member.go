package main

import (
	"crypto/rand"
	"fmt"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// dataCentreMachines allows for a pull from three members.
const dataCentreMachines = 4

// A slowDiskCluster has all its machines on one slowDisk. Only one of them pulls at a time.
type slowDiskCluster struct {
	mirroredCluster
	slow    *slowDisk
	r       *rig
	samples series
}

// memberPulls pulls the same images in a cluster with dockchain and in one with Spegel, which take turns at going first.
func (r *rig) memberPulls(t testing.TB, image debianFiles, plan []plannedRow, s series) {
	r.logf("building Spegel and containerd")
	programs, err := r.buildSpegel(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	lab := t.TempDir()
	cluster.Build(t, lab, r.binary)
	open := func(start func(testing.TB, *cluster.Cluster, []*cluster.Machine) mirroredCluster) slowDiskCluster {
		disk := newSlowDisk(t)
		c := cluster.New(tempDirTB{t, disk.dir}, lab)
		mirrored := start(t, c, addMachines(c, dataCentreMachines, programs))
		for _, m := range mirrored.machines {
			c.LimitLink(m, fastLinkRate)
			disk.limitMachine(m)
		}
		return slowDiskCluster{mirrored, disk, r, s}
	}
	r.logf("starting two clusters")
	clusters := []slowDiskCluster{open(startDockchain)}
	first := clusters[0].firstPull()
	clusters = append(clusters, open(startSpegel))
	clusters[1].firstPull()
	for _, m := range first.machines {
		first.awaitSingleCopy(m) // this takes longer than settleTime
	}
	for round := range r.rounds {
		layers := image.layers()
		for _, c := range clusters {
			pushed := c.Registry.Push(fmt.Sprint(cluster.OpenHost, "/debian:", round), layers...)
			r.logf("%d layers, %d MB", len(layers), pushed.Size/oneMB)
			c.round(clusterPull{c.mirroredCluster, pushed}, c.name == ours && needs(plan, "datacentre/holders"))
		}
		slices.Reverse(clusters)
	}
}

// firstPull pulls a small image on all machines. A node drops copies early only once containerd has kept a layer.
func (c slowDiskCluster) firstPull() clusterPull {
	content := make([]byte, 2*oneMB)
	rand.Read(content)
	p := clusterPull{c.mirroredCluster, c.Registry.Push(cluster.OpenHost+"/first:1", cluster.Layer(c.t, "data", content))}
	p.pull("", c.machines...)
	return p
}

// round pulls an image on one machine after another.
func (c slowDiskCluster) round(p clusterPull, withThreeHolders bool) {
	c.fill(p, c.machines[0])
	one := c.measure(p, c.machines[1])
	c.record("member/time/"+c.name, one.seconds)
	c.record("member/written/"+c.name, one.written)
	c.record("member/synced/"+c.name, one.synced)
	c.record("member/cpu/"+c.name, one.cpu[0]+one.cpu[1])
	if withThreeHolders {
		c.fill(p, c.machines[2])
		c.record("holders/"+baseline, one.cpuPerGB)
		c.record("holders/"+ours, c.measure(p, c.machines[3]).cpuPerGB)
	}
	if copies := p.copies(); copies > 1.05 {
		c.r.logf("%s also used the registry, which sent %.2f copies", c.name, copies)
	}
	for _, m := range c.machines {
		m.RemoveImage(p.image.Ref)
	}
}

// fill makes m a holder of the image.
func (c slowDiskCluster) fill(p clusterPull, m *cluster.Machine) {
	p.pull("", m)
	p.awaitSingleCopy(m)
	c.slow.sync()
}

// pullCost is what one pull has taken.
type pullCost struct {
	seconds         float64
	written, synced float64                     // megabytes until the pull ends, and in all
	cpu             [dataCentreMachines]float64 // seconds of each machine's mirror
	cpuPerGB        float64                     // of all mirrors
}

func (c slowDiskCluster) measure(p clusterPull, puller *cluster.Machine) (cost pullCost) {
	c.check(c.r.warm.settle())
	for i, m := range c.machines {
		cost.cpu[i] = -c.cpu(m)
	}
	before := c.slow.written()
	cost.seconds = p.pull("", puller)
	cost.written = c.slow.written() - before
	for i, m := range c.machines {
		cost.cpu[i] += c.cpu(m)
		cost.cpuPerGB += cost.cpu[i] / float64(p.image.Size) * 1e9
	}
	c.r.logf("CPU of each machine's mirror: %.3f", cost.cpu)
	p.awaitSingleCopy(puller)
	c.slow.sync()
	cost.synced = c.slow.written() - before
	return cost
}

func (c slowDiskCluster) record(name string, v float64) {
	c.r.logf("datacentre/%s: %.2f", name, v)
	c.samples.add("datacentre/"+name, v)
}
