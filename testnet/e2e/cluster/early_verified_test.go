//go:build e2e && linux

package cluster_test

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

// A private image that no member has becomes mounted tars, with only the pod's login.
func TestEarlyVerifiedPull(t *testing.T) {
	t.Parallel()
	l := earlyLab{lab: newLab(t), manifest: render(t, "early.enabled=true", "early.verifiedOnly=true")}
	m := l.AddMachine(cluster.MachineConfig{Early: true, Prepare: (*cluster.Machine).AllowUserNamespaces})
	m.StartSnapshotter(l.manifest)
	m.StartPod(l.manifest)
	large, sums := largeLayer(t)
	l.taker, l.sums = m, sums
	l.image = l.Registry.Push(cluster.BearerHost+"/team/large:1", large, cluster.Layer(t, "top", []byte("top")))
	wantText(t, fmt.Sprint(m.TryWorkload(earlyPod("refused", l.image))), unresolved)
	m.StopWorkload("refused")

	pod := earlyPod("app", l.image)
	pod.Login = cluster.Login
	l.Registry.SetRate(slowRate)
	started := make(chan error, 1)
	go func() { started <- m.TryWorkload(pod) }()
	m.Await("a tar to grow during the download", func() bool {
		found, _ := m.Try("find", cluster.MountsDir+"/containerd/passes", "-size", "+1M") // files come and go
		return found != "" || len(started) > 0
	})
	l.wantIncomplete()
	l.Registry.SetRate(0)
	check(t, <-started)
	if tars, mounts := completeLayers(m), mountedLayers(m); tars < len(l.image.Layers) || mounts != tars {
		t.Fatalf("%d tars and %d mounts for %d layers", tars, mounts, len(l.image.Layers))
	}
	check(t, l.read(rootOf(m, "app"), 0, earlyFiles))
	wantNoCredentials(t, m)

	m.StopWorkload("app")
	before := freeSpace(t, m)
	m.RemoveImage(l.image.Ref)
	m.Await("the space of the blob and the tar", func() bool { return freeSpace(t, m)-before >= 2*earlyFiles<<20 })

	check(t, m.TryWorkload(pod))
	pod.Name, pod.UserNamespace = "mapped", true
	check(t, m.TryWorkload(pod))
	l.wantMappedFiles("mapped")
	check(t, l.read(rootOf(m, "app"), 0, earlyFiles))
}

// freeSpace returns the free bytes of the disk by which the kubelet decides to remove images.
func freeSpace(t *testing.T, m *cluster.Machine) int64 {
	t.Helper()
	var blocks, size int64
	_, err := fmt.Sscan(m.Run("stat", "--file-system", "--format=%a %S", "/var/lib/containerd"), &blocks, &size)
	check(t, err)
	return blocks * size
}
