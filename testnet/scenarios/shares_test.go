package scenarios

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func isSaidIn(v ledger.Verdict, text string) bool {
	for _, r := range v.Reasons {
		if strings.Contains(r.Text, text) {
			return true
		}
	}
	return false
}

// A shared image can be fetched by link and name without its registry, also after both nodes restart. It does not
// count as a release.
func TestShare(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 301, Layers: []int64{3 << 20, 5000}}.Lay(t)
		o.Push(l, "1.0")
		net := fixture.DistantNodes(t, 3)
		a, b, c := net.Node(0), net.Node(1), net.Node(2)
		name := o.Host + "/org/app:1.0"
		got := fixture.Share(t, a, api.ShareRequest{Name: name})
		if got.Name != name || got.Digest != l.Root.Digest.String() || got.Existed || !got.Given || got.Platform != "linux/amd64" {
			t.Errorf("shared %+v", got)
		}
		if again := fixture.Share(t, a, api.ShareRequest{Name: " " + strings.ToUpper(o.Host) + "/org/app:1.0\n"}); !again.Existed || again.Entry != got.Entry {
			t.Errorf("shared again: %+v", again)
		}
		o.Server.Close()
		fixture.AwaitLogApplied(t, b, a)
		fixture.SetAlias(t, b, a, "alice")

		by := b.Fetch(got.Magnet)
		if by.Ref != name || by.Author != "" || by.SharedBy != string(a.Primary().Me.ID) || by.Digest != got.Digest || !isSaidIn(by.Verdict, "shares "+name) || isSaidIn(by.Verdict, "released") {
			t.Errorf("fetched %+v", by)
		}
		alice := a.Primary().Me.ID
		a.Stop()
		b.Restart().Connect(c)
		testnet.Await(t, "the third to hear from the second what the first said", func() bool {
			theirs, err := b.Primary().Ledger.Head(alice)
			return err == nil && c.Primary().Index.Applied()[alice] >= theirs.Size
		})
		testnet.AwaitNil(t, "the one that fetched it to give it on", func() error {
			_, err := c.TryFetch(got.Magnet, "")
			return err
		})
		a.Start().Connect(b)
		list, err := a.Primary().Sharer.Shares(t.Context())
		if err != nil || len(list) != 1 || !list[0].Given || list[0].Digest != got.Digest {
			t.Errorf("after a restart it shares %+v, %v", list, err)
		}
		if named := b.Fetch(name); named.Ref != name || named.Digest != got.Digest {
			t.Errorf("fetched by name %+v", named)
		}
		for _, n := range []*testnet.Node{a, b} {
			if found := n.Search(""); len(found) != 1 || found[0].Shared == nil || found[0].Author != "" || found[0].Ref != name {
				t.Errorf("%s finds %+v", n, found)
			}
		}
	})
}

// A multi-platform image can be shared entirely, or as one platform together with the tag's digest.
func TestSharePlatforms(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 311, Layers: []int64{2 << 20}, Platforms: []string{"linux/amd64", "linux/arm64"}}.Lay(t)
		o.PushAll(l, "1.0")
		net := fixture.DistantNodes(t, 3)
		a, b, c := net.Node(0), net.Node(1), net.Node(2)
		name := o.Host + "/org/app"
		got := fixture.Share(t, a, api.ShareRequest{Name: name + ":1.0", Platform: "linux/arm64"})
		if got.Digest != l.Root.Digest.String() || got.Platform != "linux/arm64" {
			t.Errorf("shared %+v", got)
		}
		whole := fixture.Share(t, c, api.ShareRequest{Name: name + ":1.0", AllPlatforms: true})
		if whole.Digest != got.Digest || whole.Magnet == got.Magnet || whole.Size <= got.Size {
			t.Errorf("shared whole: %+v", whole)
		}
		o.Server.Close()
		fixture.AwaitLogApplied(t, b, a)
		c.Stop()
		ctx, cancel := testnet.Deadline(t)
		defer cancel()
		dir := t.TempDir()
		arm, err := b.Primary().Fetch(ctx, api.FetchRequest{Target: name + "@" + got.Digest, Platform: "linux/arm64", Export: "oci:" + dir}, nil)
		if err != nil || arm.Digest == got.Digest {
			t.Fatalf("fetched one platform: %+v, %v", arm, err)
		}
		if _, err := b.Primary().Gates.OpenBlob(l.Root.Digest); err != nil {
			t.Errorf("what the tag was is not given on: %v", err)
		}
	})
}

// A followed share tracks a moving tag, and keeps seeding the old image for a while. A user who trusts no sharer must
// choose a digest.
func TestShareFollowed(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		one, two := testnet.Image{Seed: 321, Layers: []int64{2 << 20}}.Lay(t), testnet.Image{Seed: 322, Layers: []int64{2 << 20}}.Lay(t)
		o.Push(one, "1.0")
		net := fixture.DistantNodes(t, 2, func(cfg *node.Config) { cfg.Pull.Follow = time.Minute }) // six hours cost seconds of CPU
		a, b, name := net.Node(0), net.Node(1), o.Host+"/org/app:1.0"
		first := fixture.Share(t, a, api.ShareRequest{Name: name, Follow: true})
		o.Push(two, "1.0")
		testnet.AwaitNil(t, "the new image to be shared", func() error {
			all, err := a.Primary().Sharer.Shares(t.Context())
			if err == nil && (len(all) != 1 || all[0].Digest != two.Root.Digest.String() || !all[0].Follow) {
				err = errors.New("not yet")
			}
			return err
		})
		o.Server.Close()
		fixture.AwaitLogApplied(t, b, a)
		testnet.AwaitNil(t, "the other to hear what the tag became, of somebody whom it does not trust", func() error {
			_, err := b.TryFetch(name, "")
			if errors.Is(err, api.ErrUndecided) && strings.Contains(err.Error(), "@"+two.Root.Digest.String()+" (1 person, since") {
				return nil
			}
			return fmt.Errorf("got %v", err)
		})
		fixture.SetAlias(t, b, a, "alice")
		if got := b.Fetch(name); got.Digest != two.Root.Digest.String() {
			t.Errorf("the tag is %+v", got)
		}
		if got := b.Fetch(first.Magnet); got.Digest != one.Root.Digest.String() {
			t.Errorf("the first is %+v", got)
		}
	})
}

// An unshared image is no longer served, also after a restart, but its entry stays in the log.
func TestUnshare(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 331, Layers: []int64{2 << 20}}.Lay(t)
		o.Push(l, "1.0")
		net := fixture.DistantNodes(t, 1)
		a, name := net.Node(0), o.Host+"/org/app:1.0"
		got := fixture.Share(t, a, api.ShareRequest{Name: name})
		if err := a.Primary().Sharer.Unshare(t.Context(), name); err != nil {
			t.Fatal(err)
		}
		gone := func(when string) {
			t.Helper()
			if f, err := a.Primary().Gates.OpenBlob(l.Root.Digest); err == nil {
				_ = f.Close()
				t.Errorf("%s it is still given", when)
			}
			if all, err := a.Primary().Sharer.Shares(t.Context()); err != nil || len(all) != 0 {
				t.Errorf("%s it shares %+v, %v", when, all, err)
			}
		}
		gone("at once")
		a.Restart()
		gone("after a restart")
		entry, err := a.Primary().Actions.Logs.LogEntry(t.Context(), "me", got.Entry)
		if err != nil || !strings.HasPrefix(entry.About, "shares "+name) {
			t.Errorf("the log says %q, %v", entry.About, err)
		}
		if err := a.Primary().Sharer.Unshare(t.Context(), name); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("unshared again: %v", err)
		}
		if again := fixture.Share(t, a, api.ShareRequest{Name: name}); !again.Existed || !again.Given {
			t.Errorf("shared again: %+v", again)
		}
		if _, err := a.Primary().Actions.Images.Pin(t.Context(), api.PinRequest{Target: got.Magnet}, nil); err != nil {
			t.Fatal(err)
		}
		if err := a.Primary().Sharer.Unshare(t.Context(), name); err != nil {
			t.Fatal(err)
		}
		if f, err := a.Primary().Gates.OpenBlob(l.Root.Digest); err != nil {
			t.Errorf("what is pinned is given to nobody any more: %v", err)
		} else {
			_ = f.Close()
		}
	})
}

// An image that requires a login cannot be shared.
func TestPrivateImageIsNotShared(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 341, Layers: []int64{5000}}.Lay(t)
		o.Push(l, "1.0")
		o.RequireLogin()
		a, stranger := fixture.DistantNodes(t, 1, loggedIn).Node(0), fixture.DistantNodes(t, 1).Node(0)
		for _, n := range []*testnet.Node{a, stranger} {
			if _, err := fixture.TryShare(t, n, api.ShareRequest{Name: o.Host + "/org/app:1.0"}); !errors.Is(err, api.ErrNotOpen) || errors.Is(err, api.ErrUpstreamDenied) {
				t.Errorf("got %v", err)
			}
		}
		head, err := a.Primary().Ledger.Head(a.Primary().Me.ID)
		if err != nil || head.Size != 1 {
			t.Errorf("the log has %d entries, %v", head.Size, err)
		}
	})
}

// Sharing an image is not signing it: the repository's trust rules apply even if the sharer is trusted.
func TestShareIsNoSignature(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 351, Layers: []int64{2 << 20}}.Lay(t)
		o.Push(l, "1.0")
		net := fixture.DistantNodes(t, 2)
		a, b, name := net.Node(0), net.Node(1), o.Host+"/org/app"
		got := fixture.Share(t, a, api.ShareRequest{Name: name + ":1.0"})
		fixture.AwaitLogApplied(t, b, a)
		fixture.SetAlias(t, b, a, "alice")
		x := b.Primary()
		if _, err := x.Actions.People.Trust(t.Context(), api.TrustRequest{Name: "alice", Keys: []string{string(a.Primary().Me.ID)}}); err != nil {
			t.Fatal(err)
		}
		if _, err := x.Approver.Require(t.Context(), api.TrustRule{Images: name, Signatures: 1, Of: []string{"alice"}}); err != nil {
			t.Fatal(err)
		}
		for _, target := range []string{got.Magnet, name + ":1.0"} {
			if _, err := b.TryFetch(target, ""); !errors.Is(err, api.ErrRejected) {
				t.Errorf("fetching %s: %v", target, err)
			}
		}
		if p, err := x.Actions.Logs.ProveSignatures(t.Context(), name+"@"+got.Digest); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("who signed it: %+v, %v", p, err)
		}
		if _, err := a.Primary().Endorse(t.Context(), api.EndorseRequest{Target: name + "@" + got.Digest}); err != nil {
			t.Fatal(err)
		}
		testnet.AwaitNil(t, b.String()+" to count what alice signed", func() error {
			_, err := b.TryFetch(got.Magnet, "")
			return err
		})
		if got := b.Fetch(got.Magnet); !isSaidIn(got.Verdict, "alice") {
			t.Errorf("signed now: %+v", got.Verdict)
		}
		v, err := x.Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: name + ":1.0"}, nil)
		if err != nil || !v.Verdict.Accepted || !isSaidIn(v.Verdict, "alice") || v.Shared == nil || len(v.Endorsements) != 1 {
			t.Errorf("verified by its name: %+v, %v", v, err)
		}
	})
}

// A client can pull a shared image while its registry is down, once the user has named the sharer. Pulling does not
// make the node seed the image.
func TestPullShared(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 361, Layers: []int64{3 << 20, 200 << 10, 5000}, Platforms: []string{"linux/amd64"}}.Lay(t)
		o.PushAll(l, "1.0")
		net := fixture.DistantNodes(t, 2)
		a, b, name := net.Node(0), net.Node(1), o.Host+"/org/app"
		fixture.Share(t, a, api.ShareRequest{Name: name + ":1.0", Platform: "linux/amd64"})
		fixture.AwaitLogApplied(t, b, a)
		o.Server.Close()
		p := fixture.NewPuller(t, b)
		if _, err := p.Try(name + "@" + l.Root.Digest.String()); !errors.Is(err, api.ErrUpstream) {
			t.Errorf("a pull on a stranger's word gives %v, want the outage", err)
		}
		fixture.SetAlias(t, b, a, "alice")
		if got := p.Pull(name + "@" + l.Root.Digest.String()); got.Root.Digest != l.Root.Digest {
			t.Errorf("pulled %+v", got)
		}
		var index ocispec.Index
		if err := json.Unmarshal(o.Read(l, l.Root.Digest), &index); err != nil {
			t.Fatal(err)
		}
		p.Pull(name + "@" + index.Manifests[0].Digest.String())
		p.WantAllBlobs(name, l)
		for d := range l.Blobs {
			if f, err := b.Primary().Gates.OpenBlob(d); err == nil {
				_ = f.Close()
				t.Errorf("%s is given on by who pulled it", d)
			}
		}
	})
}

// While the registry responds, it resolves tags. Images that nobody shares are downloaded from it, for the requester
// only.
func TestFetchFromRegistry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		one, two := testnet.Image{Seed: 371, Layers: []int64{2 << 20}}.Lay(t), testnet.Image{Seed: 372, Layers: []int64{2 << 20}}.Lay(t)
		o.Push(one, "1.0")
		net := fixture.DistantNodes(t, 2)
		a, b, name := net.Node(0), net.Node(1), o.Host+"/org/app:1.0"
		fixture.Share(t, a, api.ShareRequest{Name: name})
		fixture.AwaitLogApplied(t, b, a)
		fixture.SetAlias(t, b, a, "alice")
		o.Push(two, "1.0")
		file := filepath.Join(t.TempDir(), "app.tar")
		got := b.FetchTo(name, "docker-archive:"+file)
		if got.Digest != two.Root.Digest.String() || got.Ref != name || got.Exported == "" || got.SharedBy != "" || !isSaidIn(got.Verdict, "provides it") {
			t.Errorf("fetched %+v", got)
		}
		if info, err := os.Stat(file); err != nil || info.Size() < 2<<20 {
			t.Errorf("exported %v, %v", info, err)
		}
		if f, err := b.Primary().Gates.OpenBlob(two.Root.Digest); err == nil {
			_ = f.Close()
			t.Error("it is given to others")
		}
		if _, err := b.TryFetch(o.Host+"/org/none:1.0", ""); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("what is not there: %v", err)
		}
	})
}
