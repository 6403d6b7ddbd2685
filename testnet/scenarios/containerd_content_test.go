package scenarios

import (
	"bytes"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

const contentLayerSize = 4 << 20

// A contentSite is a site whose first node has a content store. The test changes that store as containerd would.
type contentSite struct {
	t      testing.TB
	dir    string // containerd's blobs/sha256
	nodes  []*testnet.Node
	origin *fixture.Origin
	image  *testnet.Layout
	layer  digest.Digest
	name   string
}

// newContentSite starts the given number of members, and then as many neighbours that are not members.
func newContentSite(t testing.TB, members, others int) *contentSite {
	root, secret := filepath.Join(t.TempDir(), "content"), officeSecret(t)
	s := &contentSite{t: t, dir: filepath.Join(root, "blobs", "sha256"), origin: fixture.NewOrigin(t)}
	s.image = testnet.Image{Seed: 650, Layers: []int64{contentLayerSize}}.Lay(t)
	s.layer, s.name = fixture.LargestBlob(s.image), s.origin.Host+"/org/app:1"
	s.origin.Push(s.image, "1")
	s.nodes = onOneLAN(testnet.New(t, members+others).Configure(func(i int, cfg *node.Config) {
		cfg.RegistryCA = filepath.Join(cfg.Home, "ca.crt")
		if i < members {
			cfg.Site = site.Config{Name: "office", SecretFile: secret}
		}
		if i == 0 {
			cfg.Storage.ContainerdContent = root
		}
	})).Nodes()
	for _, n := range s.nodes[:members] {
		testnet.Await(t, "all members", func() bool {
			return n.Primary().Site.Status().Members == members-1
		})
	}
	return s
}

func (s *contentSite) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *contentSite) path(d digest.Digest) string { return filepath.Join(s.dir, d.Encoded()) }
func (s *contentSite) has(d digest.Digest) bool    { return fixture.NewPuller(s.t, s.nodes[0]).Has(d) }
func (s *contentSite) pull(i int)                  { mirrorClient{s.nodes[i], s.origin, ""}.wantImage(s.image) }

// commit adds l to containerd's store.
func (s *contentSite) commit(l *testnet.Layout) {
	for d := range l.Blobs {
		tmp := s.dir + ".ingest"
		s.must(os.MkdirAll(s.dir, 0o755), os.WriteFile(tmp, s.origin.Read(l, d), 0o644))
		s.must(os.Chtimes(tmp, time.Time{}, time.Now()), os.Rename(tmp, s.path(d))) // the kernel knows only real time
	}
}

// removeImages empties containerd's store.
func (s *contentSite) removeImages() {
	s.must(os.Rename(s.dir, s.dir+".old"), os.RemoveAll(s.dir+".old"))
}

// pullAndDrop has containerd pull l through the first node, and waits until that node has dropped its layer.
func (s *contentSite) pullAndDrop(l *testnet.Layout) {
	s.t.Helper()
	s.origin.Push(l, "1")
	mirrorClient{s.nodes[0], s.origin, ""}.wantImage(l)
	s.commit(l)
	testnet.Await(s.t, "the dropped layer", func() bool { return !s.has(fixture.LargestBlob(l)) })
}

// wantCopies checks how often the registry has sent the layer, apart from samples.
func (s *contentSite) wantCopies(n int64) {
	s.t.Helper()
	if sent := s.origin.BytesSent(s.layer); sent/contentLayerSize != n {
		s.t.Errorf("the registry sent %d bytes, want %d copies", sent, n)
	}
}

func (s *contentSite) wantLinked(layers int) {
	s.t.Helper()
	status, err := s.nodes[0].Primary().Status(s.t.Context())
	s.must(err)
	if st := status.Storage; st.Containerd.Layers != layers || st.Used >= contentLayerSize {
		s.t.Errorf("the node uses %d bytes, and containerd has %+v", st.Used, st.Containerd)
	}
}

func TestContentStoreServesDroppedLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := newContentSite(t, 2, 0)
		s.pullAndDrop(s.image)
		s.pull(1)
		s.nodes[1].Stop()
		s.nodes[0].Stop()
		s.nodes[0].Start()
		fixture.Collect(t, s.nodes[0], -1)
		s.origin.GoOffline()
		s.pull(0)
		s.wantCopies(1)
		s.wantLinked(1)

		var backup bytes.Buffer
		s.must(s.nodes[0].Node.Primary().Backup(t.Context(), &backup, api.AllImages))
		if !bytes.Contains(backup.Bytes(), s.origin.Read(s.image, s.layer)) {
			t.Error("the backup lacks the layer")
		}
		fixture.Collect(t, s.nodes[0], 1<<20)
		s.wantLinked(1)
	})
}

func TestContentStoreDropsUnsyncedCopy(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := newContentSite(t, 1, 0)
		wantCopy := func(seed uint64, want bool) *testnet.Layout {
			t.Helper()
			l := testnet.Image{Seed: seed, Layers: []int64{200_000}}.Lay(t)
			s.origin.Push(l, "1")
			mirrorClient{s.nodes[0], s.origin, ""}.wantImage(l)
			s.commit(l)
			time.Sleep(10 * time.Second)
			if got := s.has(fixture.LargestBlob(l)); got != want {
				t.Errorf("the node has a copy: %t", got)
			}
			return l
		}
		wantCopy(1, true) // containerd may still discard it
		time.Sleep(2 * time.Minute)
		dropped := fixture.LargestBlob(wantCopy(2, false))
		s.must(os.Remove(s.path(dropped)))
		testnet.Await(t, "the discarded layer", func() bool { return s.has(dropped) })
		wantCopy(3, true)
	})
}

func TestContentStoreImageRemoved(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := newContentSite(t, 2, 0)
		s.pullAndDrop(s.image)
		running := fixture.NewPuller(t, s.nodes[0]).Open(s.origin.Host+"/org/app", s.layer)
		s.removeImages()
		if got, err := digest.FromReader(running); got != s.layer {
			t.Errorf("the running transfer ends with %s, %v", got, err)
		}
		s.wantLinked(0)
		list, err := fixture.APIOf(s.nodes[0]).Images(t.Context(), api.ImagesRequest{})
		if err != nil || len(list.Images) != 1 || list.Images[0].Size >= contentLayerSize {
			t.Errorf("images: %+v, %v", list, err)
		}
		s.pull(1)
		s.pull(0)
		s.wantCopies(2)
	})
}

func TestContentStoreEarlierImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := newContentSite(t, 4, 0)
		s.commit(s.image)
		var wg sync.WaitGroup
		for i := range 3 {
			wg.Go(func() { s.pull(i + 1) })
		}
		wg.Wait()
		s.pull(0)
		s.wantCopies(0)
		s.wantLinked(1)
	})
}

func TestContentStoreEarlierImageIsForMembers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := newContentSite(t, 1, 1)
		s.commit(s.image)
		s.pull(1)
		s.wantCopies(1)
	})
}

func TestThreatEarlierImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := newContentSite(t, 2, 1)
		s.commit(s.image)
		s.origin.RequireLogin()

		// This registry has the manifest, and invents the layer.
		other, invented := fixture.NewOrigin(t), bytes.Repeat([]byte("x"), int(s.image.Blobs[s.layer]))
		other.Send(http.MethodPut, "/v2/org/app/manifests/1", s.image.Root.MediaType,
			append(s.origin.Read(s.image, s.image.Root.Digest), ' '))
		other.Set(func() {
			other.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
				isBlob := strings.Contains(r.URL.Path, "/blobs/")
				if isBlob {
					http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(invented))
				}
				return isBlob
			}
		})
		for _, n := range s.nodes {
			c := mirrorClient{n, other, ""}
			_, _, err := c.do(http.MethodGet, c.url("manifests/1"))
			s.must(err)
			_, _ = n.Primary().Actions.Images.Pin(t.Context(), api.PinRequest{Target: other.Host + "/org/app:1"}, nil)
			_, _, _ = c.do(http.MethodPost, "http://NODE/v2/mine/blobs/uploads/?mount="+s.layer.String())
			for _, url := range []string{c.url("blobs/" + s.layer.String()), "http://NODE/v2/mine/blobs/" + s.layer.String()} {
				if _, _, err := c.do(http.MethodGet, url); err == nil || fixture.NewPuller(t, n).Has(s.layer) {
					t.Errorf("%s got the layer through %s", n, url)
				}
			}
			mirrorClient{n, s.origin, ""}.wantNothing(s.image)
		}
		mirrorClient{s.nodes[1], s.origin, basicLogin("alice", "right")}.wantImage(s.image)
	})
}

func TestContentStoreEarlierPrivateImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		s := newContentSite(t, 2, 1)
		s.commit(s.image)
		s.origin.RequireLogin()
		login := basicLogin("alice", "right")
		for _, n := range []*testnet.Node{s.nodes[1], s.nodes[0]} {
			mirrorClient{n, s.origin, login}.wantImage(s.image)
			mirrorClient{n, s.origin, ""}.wantNothing(s.image)
		}
		s.wantCopies(0)
		mirrorClient{s.nodes[2], s.origin, login}.wantImage(s.image)
		s.wantCopies(1)
	})
}
