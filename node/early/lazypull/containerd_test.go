package lazypull

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// inSite makes the image one of another registry, which containerd pulls and one member has.
func (f *fixture) inSite() *fixture {
	f.client, f.thirdParty, f.cfg.Site, f.holders = Containerd, true, true, 1
	f.layer.blob = gzipped(f.t, f.layer.tar)
	return f
}

// mountChain pulls an image as containerd does, and asks for its layer as the snapshotter does.
func (n *testNode) mountChain(name string) (api.Mount, error) {
	must(n.f.t, n.pull(name))
	return n.starter.MountChain(n.f.t.Context(), api.ChainRequest{Chain: n.f.layer.diffID().String()})
}

// forgePiece makes the layer's piece hashes those of a tar with another byte at off.
func (f *fixture) forgePiece(off int) {
	tar := bytes.Clone(f.layer.tar)
	tar[off]++
	var err error
	f.layer.info, _, err = metainfo.BuildLayer(f.t.Context(), f.layer.diffID().Encoded(), int64(len(tar)), bytes.NewReader(tar), nil)
	must(f.t, err)
}

func TestMountChain(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, image string
		setup       func(*fixture)
		early       bool
		why         string
	}{
		{"one member", "r.example/app", func(*fixture) {}, true, ""},
		{"release", "alice/app", func(f *fixture) { f.thirdParty, f.cfg.Site, f.holders = false, false, 2 }, true, ""},
		{"setting off", "r.example/app", func(f *fixture) { f.cfg.Site = false }, false, "early_site is off"},
		{"no holder", "r.example/app", func(f *fixture) { f.holders = 0 }, false, "no member of the site"},
		{"not a member", "r.example/app", func(f *fixture) { f.strangers = true }, false, "no member has an index"},
		{"login refused", "r.example/app", func(f *fixture) { f.accessError = errors.New("denied") }, false, "denied"},
		{"rule", "r.example/signed", func(*fixture) {}, false, "your rules"},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			tt.setup(f.inSite())
			n := f.start()
			if _, err := n.mountChain(tt.image); (err == nil) != tt.early || err != nil && !errors.Is(err, api.ErrNotFound) {
				t.Errorf("MountChain = %v; fetches: %+v", err, n.starter.Fetches())
			}
			if got := n.starter.Fetches(); tt.why != "" && (len(got) != 1 || !strings.Contains(got[0].Why, tt.why)) {
				t.Errorf("fetches = %+v, want reason %q", got, tt.why)
			}
		})
	}
}

func TestEarlyStartNeedsSpace(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		copies        int // of tar and blob that fit
		shared, early bool
	}{
		"small disk":        {1, false, false},
		"own disk":          {2, false, true},
		"small shared disk": {2, true, false},
		"shared disk":       {3, true, true},
	} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			n := f.inSite().start()
			must(t, n.pull("r.example/app"))
			free := int64(tt.copies * (len(f.layer.tar) + len(f.layer.blob)))
			req := api.ChainRequest{Chain: f.layer.diffID().String(), Free: free, Disk: 1}
			if tt.shared {
				req.Disk = n.starter.deps.Blobs.Usage().Disk
				n.starter.deps.Blobs.SetLimits(blobs.Limits{KeepFree: free / int64(tt.copies)}, nil)
			}
			_, err := n.starter.MountChain(t.Context(), req)
			if why := n.starter.Fetches()[0].Why; (err == nil) != tt.early || strings.Contains(why, "are free") == tt.early {
				t.Errorf("MountChain = %v, because %q", err, why)
			}
		})
	}
}

func TestRuleAndSharedLayer(t *testing.T) {
	t.Parallel()
	runCase(t, "early start first", func(t *testing.T, f *fixture) {
		n := f.inSite().start()
		m, err := n.mountChain("r.example/app")
		must(t, errors.Join(err, n.pull("r.example/other")))
		if holds := n.report(api.MountsReport{}).Holds; len(holds) > 0 {
			t.Errorf("an image without a rule is held: %v", holds)
		}
		must(t, n.pull("r.example/signed"))
		n.restart()
		if holds := n.report(api.MountsReport{}).Holds; !slices.Contains(holds[m.ID], m.Chain) {
			t.Errorf("holds = %v, want %s", holds, m.Chain)
		}
	})
	runCase(t, "rule first", func(t *testing.T, f *fixture) {
		n := f.inSite().start()
		must(t, n.pull("r.example/signed"))
		if _, err := n.mountChain("r.example/app"); err == nil {
			t.Error("a layer starts early while an image under a rule is pulling it")
		}
	})
}

func TestPublisherForgesPiece(t *testing.T) {
	t.Parallel()
	for name, off := range map[string]int{"middle": pieceSize, "last": 2 * pieceSize} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			f.layer.blob = gzipped(t, f.layer.tar)
			f.forgePiece(off)
			n := f.start().startEarly()
			advance(headStart)
			n.finishFetch(nil)
			advance(time.Second)
			if got := n.status(); got.State != api.MountFailed || got.Why != errPieceMismatch.Error() {
				t.Errorf("layer = %+v", got)
			}
		})
	}
}

func TestFalseClaim(t *testing.T) {
	t.Parallel()
	other := newTestLayer(t, "other")
	for name, lie := range map[string]func(*fixture){
		"piece":   func(f *fixture) { f.forgePiece(pieceSize) },
		"index":   func(f *fixture) { f.layer.index = other.index },
		"diff ID": func(f *fixture) { f.layer.blob = gzipped(f.t, other.tar) },
	} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			lie(f.inSite())
			n := f.start()
			liar := f.nodes[0]
			m, err := n.mountChain("r.example/app")
			must(t, err)
			n.restart()
			advance(headStart)
			n.finishFetch(nil)
			advance(time.Second)
			n.report(api.MountsReport{Users: map[string][]string{m.ID: {"container a"}}})
			wasBanned := liar.banned.Swap(false)
			n.restart()
			got, _ := n.starter.Mounts(t.Context())
			if !wasBanned || !liar.banned.Load() || len(got.FalseClaims) != 1 || got.Layers[0].State != api.MountFailed {
				t.Fatalf("banned: %t, after a restart: %t; %+v", wasBanned, liar.banned.Load(), got)
			}
			proof := got.FalseClaims[0]
			if _, signer, err := decodeClaim(proof.Claim); signer != liar.id || len(proof.Users) != 1 {
				t.Errorf("proof = %+v, signed by %s (%v)", proof, signer, err)
			}
		})
	}
}

func TestReadWaitsForRegistry(t *testing.T) {
	t.Parallel()
	runCase(t, "holder gone", func(t *testing.T, f *fixture) {
		n := f.inSite().start()
		m, err := n.mountChain("r.example/app")
		f.nodes[0].offline.Store(true)
		partial := n.blobs.Partial(blobOf(m))
		must(t, errors.Join(err, os.WriteFile(partial, nil, 0o600), os.Chtimes(partial, time.Now(), time.Now())))
		if err := n.read(1); !errors.Is(err, api.ErrDownloading) {
			t.Errorf("while the download grows: %v", err)
		}
		advance(time.Minute)
		if err := n.read(1); !errors.Is(err, api.ErrTimeout) {
			t.Errorf("after it has stalled: %v", err)
		}
	})
}

// A node in a pod does not see the snapshotter's directory, and must not conclude that the layers are gone.
func TestInvisibleServiceDirectory(t *testing.T) {
	t.Parallel()
	runCase(t, "restart", func(t *testing.T, f *fixture) {
		n := f.inSite().start()
		must(t, os.Remove(n.dir))
		n.restart()
		_, err := n.mountChain("r.example/app")
		must(t, err)
		n.finishFetch(api.ErrTimeout)
		n.noService = true
		n.restart()
		advance(2 * time.Minute)
		if got := n.status(); got.State != api.MountEarly {
			t.Fatalf("layer = %+v", got)
		}
		n.finishFetch(nil)
		advance(serviceGoneAfter)
		if got := n.status(); got.State != "" {
			t.Errorf("a day later: %+v", got)
		}
	})
}

func TestClientOf(t *testing.T) {
	t.Parallel()
	for agent, want := range map[string]Client{
		"containers/5.23.1 (github.com/containers/image)": OldPodman,
		"containers/5.39.1 (github.com/containers/image)": Podman,
		"containerd/2.1.9": Containerd,
		"docker/28.5.2 go/go1.26 containerd-client/2.1.9 storage-driver/ours": Containerd,
		"docker/20.10.24 go/go1.19": -1,
	} {
		if got, ok := ClientOf(agent); ok != (want >= 0) || ok && got != want {
			t.Errorf("ClientOf(%q) = %v, %t", agent, got, ok)
		}
	}
}

// Whatever decodes as the signer's claim is the one that was signed.
func FuzzDecodeClaim(f *testing.F) {
	key, _, _ := crypto.GenerateEd25519Key(bytes.NewReader(make([]byte, 32)))
	want := claim{digest.FromString("a"), digest.FromString("b"), 1, digest.FromString("c"), strings.Repeat("1", 40)}
	signed, _ := want.sign(key)
	if _, _, err := decodeClaim(signed); err != nil {
		f.Fatal(err)
	}
	f.Add(signed)
	f.Add(bytes.Replace(signed, []byte(`"size":1`), []byte(`"size":2`), 1))
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, signer, err := decodeClaim(b); err == nil && signer.MatchesPrivateKey(key) && got != want {
			t.Errorf("decoded %+v", got)
		}
	})
}
