package scenarios

import (
	"encoding/json"
	"errors"
	"net/http"
	"runtime"
	"strings"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An image that a trusted author shares can be pulled by digest entirely from peers while the registry is down, even if
// only one platform of its index is shared.
func TestPullSharedWhileAway(t *testing.T) {
	t.Parallel()
	for _, away := range []struct {
		name string
		make func(o *fixture.Origin)
	}{
		{"gone", func(o *fixture.Origin) { o.Server.Close() }},
		{"silent", (*fixture.Origin).Hang},
		{"limits", func(o *fixture.Origin) {
			o.Set(func() {
				o.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
					w.WriteHeader(http.StatusTooManyRequests)
					return true
				}
			})
		}},
	} {
		t.Run(away.name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				o := fixture.NewOrigin(t)
				l := testnet.Image{Seed: 351, Layers: []int64{3 << 20, 200_000, 5000}, Platforms: []string{"linux/" + runtime.GOARCH, "linux/riscv64"}}.Lay(t)
				o.PushAll(l, "1.0")
				net := fixture.DistantNodes(t, 2)
				a, b, name := net.Node(0), net.Node(1), o.Host+"/org/app"
				fixture.Share(t, a, api.ShareRequest{Name: name + ":1.0"})
				fixture.AwaitLogApplied(t, b, a)
				fixture.TrustAuthor(t, b, a, "alice")
				away.make(o)

				p, pinned := fixture.NewPuller(t, b), name+"@"+l.Root.Digest.String()
				if got, err := p.Request(transfers.PullRequest{Target: pinned, Client: "test", Wholly: true}); err != nil || got.Root.Digest != l.Root.Digest {
					t.Fatalf("pulled %+v, %v", got, err)
				}
				var index ocispec.Index
				if err := json.Unmarshal(o.Read(l, l.Root.Digest), &index); err != nil {
					t.Fatal(err)
				}
				for _, m := range index.Manifests {
					of := name + "@" + m.Digest.String()
					if m.Platform.Architecture != runtime.GOARCH {
						if _, err := p.Try(of); err == nil || !strings.Contains(err.Error(), "nobody who shares") {
							t.Errorf("a platform that nobody shares: %v", err)
						}
						continue
					}
					p.Pull(of)
					var one ocispec.Manifest
					if err := json.Unmarshal(o.Read(l, m.Digest), &one); err != nil {
						t.Fatal(err)
					}
					for _, d := range append(one.Layers, one.Config) {
						p.WantBytes(p.Open(name, d.Digest), l.Path(d.Digest), 0, d.Size)
					}
				}
				if r := p.Record(pinned); r.FromPeers < 3<<20 || r.FromUpstream > 0 {
					t.Errorf("the list says %+v", r)
				}
			})
		})
	}
}

// While a registry is down, trusted authors' shares resolve its tags, if the user allows it and they agree. The node
// reports who shared the tag.
func TestOfflineTags(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		one, two := testnet.Image{Seed: 361, Layers: []int64{2 << 20}}.Lay(t), testnet.Image{Seed: 362, Layers: []int64{2 << 20}}.Lay(t)
		o.Push(one, "1.0")
		net := fixture.DistantNodes(t, 6, fixture.TrustPeopleOffline)
		alice, bob, carol, reader, doubter, alone := net.Node(0), net.Node(1), net.Node(2), net.Node(3), net.Node(4), net.Node(5)
		name := o.Host + "/org/app:1.0"
		fixture.Share(t, alice, api.ShareRequest{Name: name})
		fixture.Share(t, bob, api.ShareRequest{Name: name})
		o.Push(two, "1.0")
		fixture.Share(t, carol, api.ShareRequest{Name: name})
		for _, n := range []*testnet.Node{reader, doubter, alone} {
			for _, of := range []*testnet.Node{alice, bob, carol} {
				fixture.AwaitLogApplied(t, n, of)
			}
		}
		fixture.TrustAuthor(t, reader, alice, "alice")
		fixture.TrustAuthor(t, reader, bob, "bob")
		fixture.TrustAuthor(t, doubter, alice, "alice")
		fixture.TrustAuthor(t, doubter, carol, "carol")
		o.Server.Close()

		p := fixture.NewPuller(t, reader)
		got := p.Pull(name)
		if got.Root.Digest != one.Root.Digest || len(got.People) != 2 || !strings.Contains(got.Old(), "according to alice and bob") && !strings.Contains(got.Old(), "according to bob and alice") {
			t.Errorf("all agree: %+v: %s", got, got.Old())
		}
		p.WantAllBlobs(o.Host+"/org/app", one)
		if r := p.Record(name); !strings.Contains(r.Why, "whom you trust") {
			t.Errorf("the list of pulls says %q", r.Why)
		}
		for n, part := range map[*testnet.Node]string{doubter: "(alice, 1 more, since", alone: "(2 people, since"} {
			_, err := fixture.NewPuller(t, n).Try(name)
			if !errors.Is(err, api.ErrUpstream) || !strings.Contains(err.Error(), part) || !strings.Contains(err.Error(), "@"+two.Root.Digest.String()) {
				t.Errorf("%s: want %q: %v", n, part, err)
			}
		}
	})
}

// A sharer that sends corrupt data or stays silent causes a delay, but never wrong content.
func TestSharerWhoLies(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 371, Layers: []int64{3 << 20, 200_000}}.Lay(t)
		o.Push(l, "1.0")
		net := fixture.DistantNodes(t, 3)
		liar, honest, reader := net.Node(0), net.Node(1), net.Node(2)
		name := o.Host + "/org/app"
		for _, n := range []*testnet.Node{liar, honest} {
			fixture.Share(t, n, api.ShareRequest{Name: name + ":1.0"})
			fixture.AwaitLogApplied(t, reader, n)
		}
		fixture.SetAlias(t, reader, honest, "alice")
		for d, size := range l.Blobs {
			if size > 100_000 {
				spoil(t, liar, d)
			}
		}
		silent := net.Hostile()
		for _, op := range []string{peers.OpBlob, peers.OpLayer} {
			silent.Answer(op, func([]byte) ([]byte, error) {
				<-t.Context().Done()
				return nil, t.Context().Err()
			})
		}
		silent.Connect(reader)
		o.Server.Close()
		p := fixture.NewPuller(t, reader)
		p.Pull(name + "@" + l.Root.Digest.String())
		p.WantAllBlobs(name, l)
	})
}
