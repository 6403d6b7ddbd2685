//go:build e2e && linux

package cluster_test

import (
	"strings"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// On this disk, an image takes 1.7 %, and its files as much again.
const smallDisk = 1e9

func makeSpaceForPod(m *cluster.Machine) { m.LeaveFree(50) }

func TestAgedDisks(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.site(3, cluster.MachineConfig{DiskSize: smallDisk, Prepare: makeSpaceForPod}, cluster.Manifest(t))
	image := l.push(cluster.PublicHost)
	m[0].LeaveFree(19) // a third copy would leave 14 %
	m[1].LeaveFree(15.5)
	m[2].LeaveFree(19)
	lowest := m[0].WatchDisk()
	l.pull(image, "", m[:2]...)
	l.wantShared(image, 2)
	if free := lowest(); free < 15 {
		t.Errorf("the pull left %.1f %% of the disk free", free)
	}

	m[0].StopPod()
	m[1].StopPod()
	m[1].StartPod(cluster.Manifest(t))
	l.AwaitSite(m[1:]...)
	l.Registry.SetState(cluster.Down)
	m[2].StartWorkload("app", image.Ref)
}

func TestAgedDiskWithDiscardedLayers(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	config := cluster.MachineConfig{DiskSize: smallDisk, DiscardLayers: true, Prepare: makeSpaceForPod}
	m := l.site(1, config, cluster.Manifest(t))[0]
	old, image := l.push(cluster.OpenHost), l.push(cluster.OpenHost)
	m.LeaveFree(26)
	l.pull(old, "", m)
	l.awaitNoLayers(old, m, cluster.ContentDir)
	if layersIn(old, m, cluster.DataDir) == 0 {
		t.Fatal("the node does not use the space above the threshold")
	}
	m.LeaveFree(17.5) // enough for containerd only if the cache gives way
	l.pull(image, "", m)
	l.awaitNoLayers(old, m, cluster.DataDir)
	m.Await("the node to say that the space is too little", func() bool {
		return strings.Contains(m.Dockchain("status"), "containerd discards their layers")
	})
	l.Registry.SetState(cluster.Down)
	l.pull(old, "", m) // containerd has the files, and the node still knows the tag
}

func TestCopyOutlastsContainerd(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.site(1, cluster.MachineConfig{}, render(t, dropSoon, "copies=1"))[0]
	image, marker := l.push(cluster.OpenHost), l.push(cluster.BearerHost)
	l.pull(image, "", m)
	l.awaitNoLayers(image, m, cluster.DataDir)
	m.Await("the site's copy", func() bool { return layersIn(image, m, cluster.DataDir) >= 2 })
	l.pull(marker, cluster.Login, m) // a private image gets no copies
	l.awaitNoLayers(marker, m, cluster.DataDir)
	l.remove(image, m)
	l.Registry.SetState(cluster.Down)
	m.StartWorkload("app", image.Ref)
}
