//go:build e2e

package clients

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// watched is a containerd of which dockchain setup --watch takes care, with a node in a
// process of its own, and a registry behind both.
type watched struct {
	*fixture.Origin
	bin, root string
	node      *testnet.Process
	address   string // of its registry, also after a restart
	ctr       tool.Client
	asked     atomic.Int64 // how often containerd went to the registry
	watcher   *exec.Cmd
	said      bytes.Buffer
	images    int
}

func newWatched(t *testing.T) *watched {
	w := &watched{Origin: fixture.NewOrigin(t), bin: fixture.Program(t), root: t.TempDir()}
	w.ctr = tool.StartContainerd(t, w.ServeAsExampleCom(&w.asked))
	w.start("127.0.0.1:0")
	w.address = w.node.Addresses.Registry
	t.Cleanup(func() {
		if w.watcher != nil {
			w.end(syscall.SIGKILL)
		}
	})
	return w
}

func (w *watched) start(registry string) {
	w.T.Helper()
	home := testnet.Home(w.T)
	if w.node != nil {
		home = w.node.Home()
	}
	config := filepath.Join(w.T.TempDir(), "config.toml")
	if err := os.WriteFile(config, []byte("[upstream.instead]\n\"example.com\" = \""+w.Host+"\"\n"), 0o600); err != nil {
		w.T.Fatal(err)
	}
	w.node = testnet.Run(w.T, w.bin, home, "--config", config, "--registry", registry)
}

func (w *watched) watch() {
	w.T.Helper()
	w.watcher = exec.Command(w.bin, "setup", "containerd", "--watch", "--root", w.root, "--registry", w.address, "--host", "example.com")
	w.watcher.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	w.watcher.Stderr = &w.said
	if err := w.watcher.Start(); err != nil {
		w.T.Fatal(err)
	}
}

// end ends who takes care.
func (w *watched) end(s syscall.Signal) {
	w.T.Helper()
	err := w.watcher.Process.Signal(s)
	if end := w.watcher.Wait(); err != nil || s == syscall.SIGTERM && end != nil {
		w.T.Errorf("%v, %v: %s", err, end, w.said.String())
	}
	w.watcher = nil
}

func (w *watched) certs() string { return filepath.Join(w.root, "etc", "containerd", "certs.d") }

func (w *watched) await(there bool) {
	w.T.Helper()
	testnet.Await(w.T, "hosts.toml to follow the node", func() bool {
		_, err := os.Stat(filepath.Join(w.certs(), "example.com", "hosts.toml"))
		return there == (err == nil)
	})
}

// pull takes an image that nobody had, by the node or past it, and gives the time that it took.
func (w *watched) pull(when, tag string, byNode bool) time.Duration {
	w.T.Helper()
	w.Push(w.image(), tag)
	return w.take(when, tag, byNode)
}

func (w *watched) take(when, tag string, byNode bool) time.Duration {
	w.T.Helper()
	w.asked.Store(0)
	start := time.Now()
	out, err := w.try(tag)
	took := time.Since(start)
	w.judge(when, out, err, byNode)
	w.T.Logf("%s: %s", when, took.Round(time.Millisecond))
	return took
}

func (w *watched) try(tag string) (string, error) {
	return w.ctr.Try("images", "pull", "--hosts-dir", w.certs(), "example.com/org/app:"+tag)
}

func (w *watched) judge(when, out string, err error, byNode bool) {
	w.T.Helper()
	if err != nil {
		w.T.Fatalf("%s: %v: %s\n%s", when, err, out, w.said.String())
	}
	if past := w.asked.Load() > 0; past == byNode {
		w.T.Errorf("%s: containerd asked the registry: %t", when, past)
	}
}

// image has layers that no other one has.
func (w *watched) image() *testnet.Layout {
	w.images++
	return testnet.Image{Seed: uint64(w.images), Blobs: []testnet.Blob{{MediaType: ocispec.MediaTypeImageLayer, Data: fixture.TarLayer(w.T, 300_000+w.images, "")}}}.Lay(w.T)
}

// Pulls work in any state of the node. Only a pull in progress when the node hangs has to wait.
func TestWatchedContainerd(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	w := newWatched(t)
	w.watch()
	w.await(true)
	w.pull("up", "up", true)
	w.Throttle(200_000)
	w.pull("slow", "slow", true)
	w.Set(func() { w.Rate = nil })

	l := w.image()
	w.Push(l, "killed")
	layer := fixture.LargestBlob(l)
	w.Set(func() {
		w.Hold[w.BlobPath(layer)] = 100_000
		w.Intercept = func(_ http.ResponseWriter, r *http.Request) bool {
			if from, open := strings.CutSuffix(r.Header.Get("Range"), "-"); open { // which this registry does not understand
				r.Header.Set("Range", fmt.Sprintf("%s-%d", from, l.Blobs[layer]-1))
			}
			return false
		}
	})
	w.asked.Store(0)
	var out string
	var err error
	pulled := make(chan struct{})
	go func() {
		defer close(pulled)
		out, err = w.try("killed")
	}()
	testnet.Await(t, "a part of the layer", func() bool { return w.BytesSent(layer) == 100_000 })
	w.node.Kill()
	<-pulled
	w.judge("killed in the middle of a layer", out, err, false)
	w.await(false)
	w.pull("down", "down", false)
	w.start(w.address)
	w.await(true)
	w.pull("up again", "again", true)

	w.node.Pause()
	start := time.Now()
	w.await(false)
	t.Logf("hanging: noticed after %s", time.Since(start).Round(time.Millisecond))
	w.pull("hanging", "hanging", false)
	w.node.Resume()
	w.await(true)

	// What a killed one leaves does no harm while the node is down, and the next one takes
	// it out.
	w.end(syscall.SIGKILL)
	w.node.Kill()
	w.pull("neither runs", "neither", false)
	w.watch()
	w.await(false)
	w.start(w.address)
	w.await(true)
	w.end(syscall.SIGTERM)
	if left, err := os.ReadDir(w.certs()); err == nil {
		t.Errorf("afterwards there is %v", left)
	}
	w.pull("afterwards", "afterwards", false)
	if out, err := exec.Command(w.bin, "setup", "containerd", "--undo", "--root", w.root).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	if left, err := os.ReadDir(w.root); err != nil || len(left) > 0 {
		t.Errorf("afterwards there is %v, %v", left, err)
	}
}
