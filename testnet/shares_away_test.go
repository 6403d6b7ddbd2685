package main_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// hangs has a registry say nothing from now on.
func (o *origin) hangs() {
	o.set(func() {
		o.before = func(_ http.ResponseWriter, r *http.Request) bool {
			select {
			case <-r.Context().Done():
			case <-o.t.Context().Done():
			}
			panic(http.ErrAbortHandler)
		}
	})
}

// believes has the user of a node trust that of another, as the API does it.
func believes(t *testing.T, n, other *testnet.Node, name string) {
	t.Helper()
	if _, err := n.Exchange().Trust(t.Context(), exchange.TrustRequest{Name: name, Keys: []string{string(other.Exchange().Me.ID)}}); err != nil {
		t.Fatal(err)
	}
	namesAs(t, n, other, name)
	n.Exchange().MeetTrusted()
}

func offlineTrusted(cfg *node.Config) { cfg.Pull.TrustPeople = true }

// TestPullSharedWhileAway: what somebody shares is pulled by its digest while the registry gives
// nothing, all of it from peers, also of an index of which one platform is shared.
func TestPullSharedWhileAway(t *testing.T) {
	t.Parallel()
	for _, away := range []struct {
		name string
		make func(o *origin)
	}{
		{"gone", func(o *origin) { o.srv.Close() }},
		{"silent", (*origin).hangs},
		{"limits", func(o *origin) {
			o.set(func() {
				o.before = func(w http.ResponseWriter, _ *http.Request) bool {
					w.WriteHeader(http.StatusTooManyRequests)
					return true
				}
			})
		}},
	} {
		t.Run(away.name, func(t *testing.T) {
			t.Parallel()
			o := newOrigin(t)
			l := testnet.Image{Seed: 351, Layers: []int64{3 << 20, 200_000, 5000}, Platforms: []string{"linux/" + runtime.GOARCH, "linux/riscv64"}}.Lay(t)
			o.pushAll(l, "1.0")
			net := sharers(t, 2, func(cfg *node.Config) { cfg.Upstream.Stall = 5 * time.Second })
			a, b, name := net.Node(0), net.Node(1), o.host+"/org/app"
			share(t, a, exchange.ShareRequest{Name: name + ":1.0"})
			awaitWord(t, b, a)
			away.make(o)

			p, pinned := puller{t, b}, name+"@"+l.Root.Digest.String()
			if got, err := p.request(exchange.PullRequest{Target: pinned, Client: "test", Wholly: true}); err != nil || got.Root.Digest != l.Root.Digest {
				t.Fatalf("pulled %+v, %v", got, err)
			}
			var index ocispec.Index
			if err := json.Unmarshal(o.read(l, l.Root.Digest), &index); err != nil {
				t.Fatal(err)
			}
			for _, m := range index.Manifests {
				of := name + "@" + m.Digest.String()
				if m.Platform.Architecture != runtime.GOARCH {
					if _, err := p.try(of); err == nil || !strings.Contains(err.Error(), "nobody who shares") {
						t.Errorf("a platform that nobody shares: %v", err)
					}
					continue
				}
				p.pull(of)
				var one ocispec.Manifest
				if err := json.Unmarshal(o.read(l, m.Digest), &one); err != nil {
					t.Fatal(err)
				}
				for _, d := range append(one.Layers, one.Config) {
					p.same(p.open(name, d.Digest), l.Path(d.Digest), 0, d.Size)
				}
			}
			if r := p.record(pinned); r.FromPeers < 3<<20 || r.FromUpstream > 0 {
				t.Errorf("the list says %+v", r)
			}
		})
	}
}

// TestOfflineTags: while a registry is away, the people whom a user trusts say what a tag is, if
// she wants it and they agree; and whoever speaks of it is told.
func TestOfflineTags(t *testing.T) {
	t.Parallel()
	o := newOrigin(t)
	one, two := testnet.Image{Seed: 361, Layers: []int64{2 << 20}}.Lay(t), testnet.Image{Seed: 362, Layers: []int64{2 << 20}}.Lay(t)
	o.push(one, "1.0")
	net := sharers(t, 6, offlineTrusted)
	alice, bob, carol, reader, doubter, alone := net.Node(0), net.Node(1), net.Node(2), net.Node(3), net.Node(4), net.Node(5)
	name := o.host + "/org/app:1.0"
	share(t, alice, exchange.ShareRequest{Name: name})
	share(t, bob, exchange.ShareRequest{Name: name})
	o.push(two, "1.0")
	share(t, carol, exchange.ShareRequest{Name: name})
	for _, n := range []*testnet.Node{reader, doubter, alone} {
		for _, of := range []*testnet.Node{alice, bob, carol} {
			awaitWord(t, n, of)
		}
	}
	believes(t, reader, alice, "alice")
	believes(t, reader, bob, "bob")
	believes(t, doubter, alice, "alice")
	believes(t, doubter, carol, "carol")
	o.srv.Close()

	p := puller{t, reader}
	got := p.pull(name)
	if got.Root.Digest != one.Root.Digest || len(got.People) != 2 || !strings.Contains(got.Old(), "according to alice and bob") && !strings.Contains(got.Old(), "according to bob and alice") {
		t.Errorf("all agree: %+v: %s", got, got.Old())
	}
	p.whole(o.host+"/org/app", one)
	if r := p.record(name); !strings.Contains(r.Why, "whom you trust") {
		t.Errorf("the list of pulls says %q", r.Why)
	}
	for n, part := range map[*testnet.Node]string{doubter: "(alice, 1 more, since", alone: "(2 people, since"} {
		_, err := puller{t, n}.try(name)
		if !errors.Is(err, exchange.ErrUpstream) || !strings.Contains(err.Error(), part) || !strings.Contains(err.Error(), "@"+two.Root.Digest.String()) {
			t.Errorf("%s: want %q: %v", n, part, err)
		}
	}
}

// TestSharerWhoLies: who gives wrong bytes, or says nothing, costs time and never a wrong byte.
func TestSharerWhoLies(t *testing.T) {
	t.Parallel()
	o := newOrigin(t)
	l := testnet.Image{Seed: 371, Layers: []int64{3 << 20, 200_000}}.Lay(t)
	o.push(l, "1.0")
	net := sharers(t, 3, func(cfg *node.Config) { cfg.Pull.SwarmPatience = time.Second })
	liar, honest, reader := net.Node(0), net.Node(1), net.Node(2)
	name := o.host + "/org/app"
	for _, n := range []*testnet.Node{liar, honest} {
		share(t, n, exchange.ShareRequest{Name: name + ":1.0"})
		awaitWord(t, reader, n)
	}
	for d, size := range l.Blobs {
		if size > 100_000 {
			spoil(t, liar, d)
		}
	}
	silent := net.Hostile()
	for _, op := range []string{exchange.OpBlob, exchange.OpLayer} {
		silent.Answer(op, func([]byte) ([]byte, error) {
			<-t.Context().Done()
			return nil, t.Context().Err()
		})
	}
	silent.Connect(reader)
	o.srv.Close()
	p := puller{t, reader}
	p.pull(name + "@" + l.Root.Digest.String())
	p.whole(name, l)
}
