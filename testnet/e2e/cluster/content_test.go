//go:build e2e && linux

package cluster_test

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// dropSoon shortens the time for which the node keeps a layer that containerd has.
const dropSoon = "settings.storage.gc_settle=2s"

func TestNoExtraCopy(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.site(2, cluster.MachineConfig{}, render(t, dropSoon))
	for _, host := range []string{cluster.OpenHost, cluster.BearerHost} {
		image := l.push(host)
		for _, m := range m {
			l.pull(image, cluster.Login, m)
			l.awaitNoLayers(image, m, cluster.DataDir)
		}
		l.wantDirect(image, false)
		l.wantShared(image, 2)
	}

	image := l.push(cluster.PublicHost)
	l.pull(image, "", m[0])
	l.awaitNoLayers(image, m[0], cluster.DataDir)
	l.Registry.SetState(cluster.Down)
	m[1].StartWorkload("app", image.Ref)
}

func TestDiscardedLayers(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	m := l.site(2, cluster.MachineConfig{DiscardLayers: true}, render(t, dropSoon))
	image, marker := l.push(cluster.OpenHost), l.push(cluster.OpenHost)
	l.pull(image, "", m[0])
	l.awaitNoLayers(image, m[0], cluster.ContentDir)

	// containerd keeps what it does not unpack. Once the node has dropped that, it has also looked at the image.
	m[0].Run("ctr", "content", "fetch", "--hosts-dir", cluster.HostsDir, marker.Ref)
	l.wantDirect(marker, false)
	l.awaitNoLayers(marker, m[0], cluster.DataDir)

	l.pull(image, "", m[1])
	l.wantShared(image, 2)
}

func TestEarlierImages(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	old, fresh := l.AddMachine(cluster.MachineConfig{}), l.AddMachine(cluster.MachineConfig{})
	public, private := l.push(cluster.PublicHost), l.push(cluster.BearerHost)
	l.pull(public, "", old)
	l.pull(private, cluster.Login, old)
	old.StartPod(cluster.Manifest(t))
	fresh.StartPod(cluster.Manifest(t))
	l.AwaitSite(old, fresh)

	l.pull(public, "", fresh)
	l.wantShared(public, 2)
	l.wantRefused(private, "", unresolved, old, fresh)
	l.pull(private, cluster.Login, fresh)
	l.wantShared(private, 2)
}
