package scenarios

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// leave pulls an image of one layer from a registry that falls silent in the middle of
// it, and goes away when all that was sent is here.
func leave(t testing.TB, o *fixture.Origin, n *testnet.Node, seed uint64) (l *testnet.Layout, layer digest.Digest, name string) {
	t.Helper()
	l = testnet.Image{Seed: seed, Layers: []int64{fixture.ResumeLayerSize}}.Lay(t)
	o.Push(l, "1.0")
	layer, name = fixture.LayerOfSize(t, l, fixture.ResumeLayerSize), o.Host+"/org/app"
	o.Set(func() { o.Hold[o.BlobPath(layer)] = fixture.ResumeOffset })
	p := fixture.NewPuller(t, n)
	p.Pull(name + ":1.0")
	c, err := n.Primary().Pulls.Open(t.Context(), pull.Blob{Name: name, Digest: layer}, pull.Options{Requester: access.As(access.Local)})
	if err != nil {
		t.Fatal(err)
	}
	p.WantBytes(c, l.Path(layer), 0, fixture.ResumeOffset)
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	if sent := o.BytesSent(layer); sent != fixture.ResumeOffset {
		t.Fatalf("the registry sent %d bytes, want %d", sent, fixture.ResumeOffset)
	}
	return l, layer, name
}

// A download that a node restart interrupted resumes at the same offset.
func TestDownloadResumesAfterRestart(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		n := testnet.New(t, 1).Start().Node(0)
		l, layer, name := leave(t, o, n, 180)
		n.Restart()
		p := fixture.NewPuller(t, n)
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, l)
		o.WantResumed(layer)
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool {
			return strings.Contains(r.Why, fmt.Sprintf("started before and continued at byte %d", fixture.ResumeOffset))
		})
	})
}

// A download that all clients abandoned resumes at the same offset.
func TestDownloadResumesAfterClientsLeft(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		n := testnet.New(t, 1).Start().Node(0)
		_, layer, name := leave(t, o, n, 181)
		testnet.Await(t, "the transfer to be given up", func() (given bool) {
			o.Set(func() { given = o.Disconnects > 0 })
			return given
		})
		fixture.NewPuller(t, n).Read(name, layer)
		o.WantResumed(layer)
	})
}

// A corrupt partial download is fetched again from the start.
func TestCorruptPartialDownloadRestarts(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		n := testnet.New(t, 1).Start().Node(0)
		_, layer, name := leave(t, o, n, 182)
		n.Stop()
		if err := os.WriteFile(filepath.Join(n.Home(), "staging", "fetch", "sha256-"+layer.Encoded()), bytes.Repeat([]byte("evil"), fixture.ResumeOffset/4), 0o600); err != nil {
			t.Fatal(err)
		}
		n.Start()
		fixture.NewPuller(t, n).Read(name, layer)
		if sent := o.BytesSent(layer); sent > fixture.ResumeOffset+(fixture.ResumeLayerSize-fixture.ResumeOffset)+fixture.ResumeLayerSize {
			t.Errorf("the registry sent %d bytes", sent)
		}
		testnet.WholeBlobs(t, n.Home())
	})
}

// If the registry fails, the seeders of a release send only the rest of an interrupted download.
func TestSwarmFinishesDownload(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, nodes := fixture.NewOrigin(t), onOneLAN(testnet.New(t, 2))
		n := nodes.Node(0)
		l, layer, name := leave(t, o, n, 183)
		n.AwaitSearch("app", nodes.Node(1).PublishLayout("app:1.0", l).Digest)
		o.Set(func() {
			o.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
				w.WriteHeader(http.StatusBadGateway)
				return true
			}
		})
		p := fixture.NewPuller(t, n)
		p.Read(name, layer)
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool {
			return r.FromPeers == fixture.ResumeLayerSize-fixture.ResumeOffset
		})
		if left, err := os.ReadDir(filepath.Join(n.Home(), "staging", "fetch")); err != nil || len(left) > 0 {
			t.Errorf("partial files: %v, %v", left, err)
		}
	})
}
