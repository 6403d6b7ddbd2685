package main_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Show warns of the cached images that a pull would refuse, without asking the registry.
func TestCachedImageUnderRule(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, n := fixture.NewOrigin(t), testnet.New(t, 1).Start().Node(0)
		c, name, signed := fixture.APIOf(n), o.Host+"/org/app", fixture.TinyImage(8811).Lay(t)
		o.Push(signed, "signed")
		o.Push(fixture.TinyImage(8812).Lay(t), "bare")
		if _, err := c.Trust(t.Context(), api.TrustRequest{Name: "ci", Keys: []string{o.Sign(signed)}}); err != nil {
			t.Fatal(err)
		}
		signature := image.ReferrersTag(signed.Root.Digest) + ".sig"
		for _, tag := range []string{"signed", "bare", signature} {
			fixture.PullThrough(t, n, name+":"+tag)
		}
		want := func(tag, warning string) {
			t.Helper()
			o.Set(func() { clear(o.Counts) })
			s := showCached(t, c, name+":"+tag)
			byDigest := showCached(t, c, s.Digest).Cached.UnmetRules
			if s.Cached.UnmetRules != warning || byDigest != warning {
				t.Errorf("%s: warned %q, by digest %q; want %q", tag, s.Cached.UnmetRules, byDigest, warning)
			}
			o.Set(func() {
				if len(o.Counts) > 0 {
					t.Errorf("showing %s asked the registry for %v", tag, o.Counts)
				}
			})
		}
		want("bare", "")

		const unsigned = "No trusted signature, but the rule requires 1 signature: "
		user := fixture.Trust(t, n, nil)
		user.Require(1, o.Host+"/*")
		user.WantRefusal("an unsigned image", name+":bare", unsigned+"ci did not sign.")
		want("bare", unsigned+"this node has no signature by ci.")
		fixture.PullThrough(t, n, name+":signed")
		want("signed", "")
		want(signature, "")
	})
}

// cosign pulls a signature after its image. That must not hide the image.
func TestCachedSignatureIsNoImage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, n := fixture.NewOrigin(t), testnet.New(t, 1).Start().Node(0)
		c, name, l := fixture.APIOf(n), o.Host+"/org/app", fixture.TinyImage(8813).Lay(t)
		o.Push(l, "1")
		o.Sign(l)
		signature := image.ReferrersTag(l.Root.Digest) + ".sig"
		fixture.PullThrough(t, n, name+":1")
		time.Sleep(time.Minute)
		fixture.PullThrough(t, n, name+":"+signature)

		for req, want := range map[api.SearchRequest]string{
			{Query: "app", Cached: true}:              "1 of 1",
			{Query: "app", Cached: true, Group: true}: "1 of 1",
			{Query: "app:" + signature, Cached: true}: signature + " of 1",
		} {
			found, total, err := c.Search(t.Context(), req)
			if err != nil || len(found) == 0 || found[0].OtherTags > 0 ||
				fmt.Sprint(strings.TrimPrefix(found[0].Ref, name+":"), " of ", total) != want {
				t.Errorf("%+v finds %+v, %v; want %s", req, found, err, want)
			}
		}
		if tags := showCached(t, c, name+":1").Tags; fmt.Sprint(tags) != "[1]" {
			t.Errorf("the repository's tags are %q", tags)
		}
	})
}
