//go:build e2e && linux

package cluster_test

import (
	"archive/tar"
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/dockchains/dockchain/testnet/internal/cluster"
)

const (
	// The large layer has this many files of 1 MiB, which belong to 1000:2000.
	earlyFiles = 64
	// slowRate is in bytes per second. The large layer then takes over two minutes.
	slowRate = 500_000
)

// An earlyLab is a site of two machines. The holder has a large image, and the taker has the snapshotter.
// Downloads are slow until speedUp.
type earlyLab struct {
	lab
	holder, taker *cluster.Machine
	manifest      string
	image         cluster.Image
	sums          []string // of the large layer's files
}

// newEarlyLab pushes the image to the registry host. config describes the taker.
func newEarlyLab(t *testing.T, host string, config cluster.MachineConfig) earlyLab {
	t.Helper()
	l := earlyLab{lab: newLab(t), manifest: render(t, "early.enabled=true", dropSoon)}
	config.Early = true
	l.holder, l.taker = l.AddMachine(cluster.MachineConfig{}), l.AddMachine(config)
	l.taker.StartSnapshotter(l.manifest)
	l.holder.StartPod(l.manifest)
	l.taker.StartPod(l.manifest)
	l.AwaitSite(l.holder, l.taker)

	l.fillHolder(host)
	// The node reads containerd's copy from then on, as on a machine that has had the image for a while.
	l.awaitNoLayers(cluster.Image{Layers: l.image.Layers[:1]}, l.holder, cluster.DataDir)
	l.slowDown()
	return l
}

// fillHolder pushes the image to the registry host, and pulls it on the holder.
func (l *earlyLab) fillHolder(host string) {
	l.t.Helper()
	large, sums := largeLayer(l.t)
	l.image, l.sums = l.Registry.Push(host+"/team/large:1", large, cluster.Layer(l.t, "top", []byte("top"))), sums
	l.pull(l.image, cluster.Login, l.holder)
}

// largeLayer returns a gzip layer with the image's program and the files /data/N, and the SHA-256 of those files.
func largeLayer(t *testing.T) (layer v1.Layer, sums []string) {
	t.Helper()
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	add := func(header tar.Header, content []byte) {
		header.Size = int64(len(content))
		check(t, w.WriteHeader(&header))
		_, err := w.Write(content)
		check(t, err)
	}
	content := make([]byte, 1<<20)
	for i := range earlyFiles {
		rand.Read(content)
		add(tar.Header{Name: fmt.Sprint("data/", i), Mode: 0o640, Uid: 1000, Gid: 2000}, content)
		sums = append(sums, fmt.Sprintf("%x", sha256.Sum256(content)))
	}
	program, err := os.ReadFile(filepath.Join(programs, "pause"))
	check(t, err)
	add(tar.Header{Name: "pause", Mode: 0o755}, program)
	check(t, w.Close())
	layer, err = tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(archive.Bytes())), nil
	}, tarball.WithCompressedCaching)
	check(t, err)
	return layer, sums
}

func earlyPod(name string, image cluster.Image) cluster.Workload {
	return cluster.Workload{Name: name, Image: image.Ref, Class: true, Annotation: true}
}

// rootOf returns the machine's path of a running container's root directory.
func rootOf(m *cluster.Machine, container string) string {
	return fmt.Sprintf("/proc/%d/root", m.PID(container))
}

// startEarly starts a pod on the taker, checks that the image has not arrived, and returns the container's root.
func (l earlyLab) startEarly(name, login string) string {
	l.t.Helper()
	pod := earlyPod(name, l.image)
	pod.Login = login
	check(l.t, l.taker.TryWorkload(pod))
	root := rootOf(l.taker, name)
	check(l.t, l.read(root, earlyFiles-1, earlyFiles))
	l.wantIncomplete()
	return root
}

// startMapped starts a pod with a user namespace in the background, and returns once its image is mounted.
func (l earlyLab) startMapped(name string) <-chan error {
	l.t.Helper()
	m := l.taker
	pod := earlyPod(name, l.image)
	pod.UserNamespace = true
	started := make(chan error, 1)
	go func() { started <- m.TryWorkload(pod) }()
	m.Await("the pull to end", func() bool {
		return len(started) > 0 || m.Run("ctr", "--namespace=k8s.io", "images", "list", "-q", "name=="+pod.Image) != ""
	})
	l.wantIncomplete()
	return started
}

func (l earlyLab) wantIncomplete() {
	l.t.Helper()
	large := cluster.Image{Layers: l.image.Layers[:1]}
	if layersIn(large, l.taker, cluster.DataDir)+layersIn(large, l.taker, cluster.ContentDir) > 0 {
		l.t.Fatalf("the image has already arrived:\n%s", l.taker.Dockchain("fetches"))
	}
}

// read verifies the files from first up to, but not including, end in a container's root.
func (l earlyLab) read(root string, first, end int) error {
	args, want := []string{"sha256sum"}, ""
	for i := first; i < end; i++ {
		path := fmt.Sprint(root, "/data/", i)
		args, want = append(args, path), want+l.sums[i]+"  "+path+"\n"
	}
	got, err := l.taker.Try(args...)
	if err == nil && got != want {
		l.t.Errorf("the container's files have the hashes\n%swant\n%s", got, want)
	}
	return err
}

// startRead runs read in the background, and returns once that has opened a file.
func (l earlyLab) startRead(root string, first, end int) <-chan error {
	l.t.Helper()
	result := make(chan error, 1)
	go func() { result <- l.read(root, first, end) }()
	l.taker.Await("the read to begin", func() bool {
		open, _ := l.taker.Try("sh", "-c", "readlink /proc/$(pgrep -x sha256sum)/fd/*") // fails until it runs
		return strings.Contains(open, "/data/") || len(result) > 0
	})
	return result
}

func (l earlyLab) slowDown() {
	l.t.Helper()
	l.Registry.SetRate(slowRate)
	l.holder.Run("tc", "qdisc", "add", "dev", "eth0", "root",
		"tbf", "rate", fmt.Sprint(slowRate, "bps"), "burst", "64kb", "latency", "50ms")
}

func (l earlyLab) speedUp() {
	l.t.Helper()
	l.Registry.SetRate(0)
	l.holder.Run("tc", "qdisc", "delete", "dev", "eth0", "root")
}

// hasMounts reports whether the taker has layers that are mounted for an early start.
func (l earlyLab) hasMounts() bool {
	return mountedLayers(l.taker) > completeLayers(l.taker)
}

// mountedLayers counts devices, because a mount may propagate to several paths.
func mountedLayers(m *cluster.Machine) int {
	return strings.Count(m.Run("sh", "-c", "grep ' erofs ' /proc/1/mounts | cut -d' ' -f1 | sort -u"), "\n")
}

// completeLayers returns the number of snapshots that are tars.
func completeLayers(m *cluster.Machine) int {
	tars, _ := m.Try("sh", "-c", "ls "+cluster.MountsDir+"/containerd/snapshots/*/layer.tar") // fails if there are none
	return strings.Count(tars, "\n")
}

// finish lets the image arrive, and waits until it no longer depends on the node.
func (l earlyLab) finish() {
	l.t.Helper()
	l.speedUp()
	l.taker.Await("containerd to have the layers", func() bool {
		return layersIn(l.image, l.taker, cluster.ContentDir) == len(l.image.Layers)
	})
	l.taker.Await("only complete layers to be mounted", func() bool {
		return completeLayers(l.taker) >= len(l.image.Layers) && !l.hasMounts()
	})
}
