package main

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// settleTime is how long the nodes run before their CPU time counts. After a minute, a new node checks all its blobs.
const settleTime = time.Minute

// A clusterBench pulls the same images through CRI in two clusters: one with dockchain's pod, and one with Spegel.
type clusterBench struct {
	r        *rig
	clusters []mirroredCluster
	layers   cluster.LayerMaker
	samples  series
}

func (r *rig) clusters(ctx context.Context, plan []plannedRow, s series) error {
	r.logf("building Spegel and containerd")
	programs, err := r.buildSpegel(ctx)
	if err != nil {
		return err
	}
	content, err := os.ReadFile(r.binary)
	if err != nil {
		return err
	}
	return withFakeTB(ctx, func(t testing.TB) {
		t = tempDirTB{t, r.dir}
		lab := t.TempDir()
		cluster.Build(t, lab, r.binary)
		r.logf("starting two clusters")
		first, second := cluster.New(t, lab), cluster.New(t, lab)
		dockchain := startDockchain(t, first, addMachines(first, clusterMachines, programs))
		settled := time.Now().Add(settleTime)
		b := clusterBench{
			r:        r,
			clusters: []mirroredCluster{dockchain, startSpegel(t, second, addMachines(second, clusterMachines, programs))},
			layers:   cluster.NewLayerMaker(content),
			samples:  s,
		}
		b.run(ctx, plan, settled)
	})
}

func (b clusterBench) run(ctx context.Context, plan []plannedRow, settled time.Time) {
	// The node drops its copy of a layer after a minute or two. Meanwhile, other machines do the warm pulls.
	var diskReadings []func()
	if needs(plan, "cluster/disk") {
		b.alternate(cluster.OpenHost+"/disk", 1, warmImage, func(p clusterPull) {
			diskReadings = append(diskReadings, b.disk(p))
		})
	}
	if needs(plan, "cluster/warm") {
		retry.Sleep(ctx, time.Until(settled)) // if ctx ends, the next step fails
		b.alternate(cluster.OpenHost+"/warm", b.r.rounds, warmImage, b.warm)
	}
	for _, read := range diskReadings {
		read()
	}
	if needs(plan, "cluster/cold") {
		b.alternate(cluster.OpenHost+"/cold", b.r.rounds, coldImage, func(p clusterPull) { b.cold(p, "cold", "") })
	}
	if needs(plan, "cluster/private") { // it only counts copies, so one round is enough
		b.alternate(cluster.BearerHost+"/cold", 1, coldImage, func(p clusterPull) { b.cold(p, "private", cluster.Login) })
	}
}

// A clusterPull is an image that a cluster has in its registry, but on none of its machines.
type clusterPull struct {
	mirroredCluster
	image cluster.Image
}

// pull pulls the image on the given machines at once, and returns the seconds until all have it.
func (p clusterPull) pull(login string, machines ...*cluster.Machine) float64 {
	began := time.Now()
	var g errgroup.Group
	for _, m := range machines {
		g.Go(func() error { return m.Pull(p.image.Ref, login) })
	}
	p.check(g.Wait())
	return time.Since(began).Seconds()
}

// copies returns how often the registry has sent the image.
func (p clusterPull) copies() float64 {
	return float64(p.Registry.Sent(p.image)) / float64(p.image.Size)
}

// awaitSingleCopy waits until only containerd has the large layers on m. A node keeps the small ones.
func (p clusterPull) awaitSingleCopy(m *cluster.Machine) {
	hasCopy := func(layer v1.Hash) bool {
		return slices.ContainsFunc([]string{"staging/unsynced", "blobs/" + layer.Algorithm}, func(dir string) bool {
			info, err := os.Stat(path.Join(m.Root(), cluster.DataDir, dir, layer.Hex))
			return err == nil && info.Size() >= 1<<20
		})
	}
	m.Await("the node to drop its copies", func() bool { return !slices.ContainsFunc(p.image.Layers, hasCopy) })
}

// alternate measures both clusters with a new image in each round. They take turns at going first.
func (b clusterBench) alternate(repository string, rounds int, size int64, measure func(clusterPull)) {
	for round := range rounds {
		layers := b.layers.Layers(clusterLayers, b.r.scaled(size))
		for _, c := range b.clusters {
			measure(clusterPull{c, c.Registry.Push(fmt.Sprint(repository, ":", round), layers...)})
		}
		slices.Reverse(b.clusters)
	}
}

func (b clusterBench) record(p clusterPull, row string, v float64) {
	b.r.logf("%s, %s: %.2f", row, p.name, v)
	b.samples.add("cluster/"+row+"/"+p.name, v)
}

// warm measures the pull of an image that another machine has.
func (b clusterBench) warm(p clusterPull) {
	first, second := p.machines[0], p.machines[1]
	p.pull("", first)
	p.check(b.r.warm.settle())
	before := p.cpu(first) + p.cpu(second)
	b.record(p, "warm/time", p.pull("", second))
	b.record(p, "warm/cpu", p.cpu(first)+p.cpu(second)-before)
	b.record(p, "warm/memory", max(p.memory(first), p.memory(second)))
	// A node times the registry on a short range if its peer seems slow. That adds up to a few percent.
	copies := p.copies()
	b.record(p, "warm/copies", copies)
	if copies > 1.1 {
		p.check(fmt.Errorf("the second machine used the registry, which sent %.2f copies", copies))
	}
	first.RemoveImage(p.image.Ref)
	second.RemoveImage(p.image.Ref)
}

// disk pulls on the last machine. read waits until only containerd has the layers, and records the disk usage.
func (b clusterBench) disk(p clusterPull) (read func()) {
	m := p.machines[clusterMachines-1]
	before := p.disk(m)
	p.pull("", m)
	return func() {
		p.awaitSingleCopy(m)
		b.record(p, "disk", p.disk(m)-before)
	}
}

// cold measures a pull on all machines at once.
func (b clusterBench) cold(p clusterPull, row, login string) {
	p.check(b.r.warm.settle())
	p.Registry.SetRate(coldRate)
	b.record(p, row+"/time", p.pull(login, p.machines...))
	b.record(p, row+"/copies", p.copies())
}
