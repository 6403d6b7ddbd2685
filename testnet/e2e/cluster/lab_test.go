//go:build e2e && linux

// Package cluster_test runs the chart's pod on machines with a real containerd. With the tag kubernetes, it also
// installs the chart in whole clusters.
package cluster_test

import (
	"crypto/rand"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const layerSize = 8 << 20

var (
	prebuilt = flag.String("programs", "", "`directory` that cluster.Build has filled; the default is to build")

	programs string
	build    sync.Once
)

func TestMain(m *testing.M) {
	flag.Parse()
	if programs = *prebuilt; programs == "" {
		var err error
		if programs, err = os.MkdirTemp("", "dockchain-cluster-"); err != nil {
			log.Fatal(err)
		}
		defer os.RemoveAll(programs)
	}
	m.Run()
}

// A lab is the cluster of one test.
type lab struct {
	*cluster.Cluster
	t *testing.T
}

func newLab(t *testing.T) lab {
	t.Helper()
	return lab{newCluster(t), t}
}

func newCluster(t testing.TB) *cluster.Cluster {
	t.Helper()
	testenv.Root(t)
	if *prebuilt == "" {
		build.Do(func() { cluster.Build(t, programs, "") })
	}
	c := cluster.New(t, programs)
	t.Cleanup(func() {
		if requests := c.Registry.Requests(); t.Failed() {
			for _, r := range requests[max(0, len(requests)-80):] {
				t.Log(r)
			}
		}
	})
	return c
}

// render returns the chart's manifest with the given NAME=VALUE settings.
func render(t *testing.T, values ...string) string {
	t.Helper()
	values = append(values, "image="+cluster.ManifestImage, "existingSecret=site")
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), testenv.KubernetesTool(t, "helm"), "template", "dockchain",
		testenv.ModulePath("cmd/release/chart"), "--namespace=dockchain", "--kubeconfig="+os.DevNull,
		"--set="+strings.Join(values, ","))
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return string(out)
}

// site adds n machines with the pod, and waits until their nodes have met.
func (l lab) site(n int, config cluster.MachineConfig, manifest string) []*cluster.Machine {
	l.t.Helper()
	machines := make([]*cluster.Machine, n)
	for i := range machines {
		machines[i] = l.AddMachine(config)
		machines[i].StartPod(manifest)
	}
	l.AwaitSite(machines...)
	return machines
}

// push uploads a new repository to a registry, with an image of two random layers.
func (l lab) push(host string) cluster.Image {
	l.t.Helper()
	var layers []v1.Layer
	for i := range 2 {
		content := make([]byte, layerSize)
		rand.Read(content)
		layers = append(layers, cluster.Layer(l.t, fmt.Sprint("file", i), content))
	}
	return l.Registry.Push(host+"/team/"+strings.ToLower(rand.Text()[:8])+":1", layers...)
}

// startPull pulls an image on all machines at once. The returned function waits for their success.
func (l lab) startPull(image cluster.Image, login string, machines ...*cluster.Machine) (wait func()) {
	var pulls errgroup.Group
	for _, m := range machines {
		pulls.Go(func() error { return m.Pull(image.Ref, login) })
	}
	return func() {
		l.t.Helper()
		check(l.t, pulls.Wait())
	}
}

func (l lab) pull(image cluster.Image, login string, machines ...*cluster.Machine) {
	l.t.Helper()
	l.startPull(image, login, machines...)()
}

// remove removes an image from containerd, and waits for its garbage collection.
func (l lab) remove(image cluster.Image, m *cluster.Machine) {
	l.t.Helper()
	m.RemoveImage(image.Ref)
	l.awaitNoLayers(image, m, cluster.ContentDir)
}

func (l lab) awaitNoLayers(image cluster.Image, m *cluster.Machine, store string) {
	l.t.Helper()
	m.Await("the layers to leave "+store, func() bool { return layersIn(image, m, store) == 0 })
}

// layersIn counts the layers of an image in the node's or containerd's store.
func layersIn(image cluster.Image, m *cluster.Machine, store string) (n int) {
	for _, layer := range image.Layers {
		if m.Exists(store+"/staging/unsynced/"+layer.Hex) || m.Exists(store+"/blobs/sha256/"+layer.Hex) {
			n++
		}
	}
	return n
}

// wantShared checks that the machines that pulled an image did not all download it from the registry.
func (l lab) wantShared(image cluster.Image, machines int) {
	l.t.Helper()
	if sent := l.Registry.Sent(image); sent == 0 || sent >= int64(machines)*image.Size {
		l.t.Fatalf("%d machines did not share %s: the registry sent %d bytes for %d", machines, image.Ref, sent, image.Size)
	}
}

// wantDirect checks whether containerd itself has asked the registry for a layer.
func (l lab) wantDirect(image cluster.Image, want bool) {
	l.t.Helper()
	if got := slices.ContainsFunc(l.Registry.LayerRequests(image), cluster.Request.Direct); got != want {
		l.t.Fatalf("containerd bypassed the node for %s: %t, want %t", image.Ref, got, want)
	}
}

// wantRefused checks that no machine can pull an image, by tag or by digest. The error must contain reason.
func (l lab) wantRefused(image cluster.Image, login, reason string, machines ...*cluster.Machine) {
	l.t.Helper()
	repository, _, _ := strings.Cut(image.Ref, ":")
	for _, m := range machines {
		for _, ref := range []string{image.Ref, repository + "@" + image.Digest.String()} {
			if err := m.Pull(ref, login); err == nil || !strings.Contains(err.Error(), reason) {
				l.t.Errorf("%s pulls %s with the login %q: got %v, want %q", m.Name, ref, login, err, reason)
			}
		}
	}
}

// containerdFiles describes containerd's configuration: names, modes, owners and contents.
func containerdFiles(m *cluster.Machine) string {
	return m.Run("sh", "-c", `find /etc/containerd -printf '%p %M %U\n' -type f -exec sha256sum {} + | sort`)
}

// stopAndCompare stops the pod, and checks that containerd's files are as before.
func (l lab) stopAndCompare(m *cluster.Machine, before string) {
	l.t.Helper()
	m.StopPod()
	if after := containerdFiles(m); after != before {
		l.t.Errorf("%s has these files after the pod:\n%s\nwant:\n%s", m.Name, after, before)
	}
}

func signal(m *cluster.Machine, container, name string) {
	m.Run("kill", "-"+name, fmt.Sprint(m.PID(container)))
}

// awaitLog waits until the last line in the sidecar's log contains text.
func awaitLog(m *cluster.Machine, text string) {
	m.Await("the sidecar to log "+text, func() bool {
		lines := strings.Split(strings.TrimSpace(m.Log("containerd")), "\n")
		return strings.Contains(lines[len(lines)-1], text)
	})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}
