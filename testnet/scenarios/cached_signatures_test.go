package scenarios

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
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

// Where pulls are limited, a pin gets its signatures only under a rule, which may come later.
func TestSignaturesOfLimitedPins(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, n := fixture.NewOrigin(t), testnet.New(t, 1).Start().Node(0)
		c, name, keys := fixture.APIOf(n), o.Host+"/org/app:", []string{}
		for i, tag := range []string{"before", "after"} {
			l := fixture.TinyImage(8814 + uint64(i)).Lay(t)
			o.Push(l, tag)
			keys = append(keys, o.Sign(l))
		}
		var lookups atomic.Int32
		o.Set(func() {
			o.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
				w.Header().Set("RateLimit-Limit", "100;w=21600")
				w.Header().Set("RateLimit-Remaining", "99;w=21600")
				if strings.HasSuffix(r.URL.Path, ".sig") {
					lookups.Add(1)
				}
				return false
			}
		})
		pin := func(tag string, wantLookups int32) {
			t.Helper()
			if _, err := c.Pin(t.Context(), api.PinRequest{Target: name + tag}, nil); err != nil || lookups.Load() != wantLookups {
				t.Fatalf("pinning %s: %v; want %d lookups", tag, err, wantLookups)
			}
		}
		pin("before", 0)
		time.Sleep(time.Minute) // past the pin's first check
		if _, err := c.Trust(t.Context(), api.TrustRequest{Name: "ci", Keys: keys}); err != nil {
			t.Fatal(err)
		}
		fixture.Trust(t, n, nil).Require(1, o.Host+"/*")
		time.Sleep(5 * time.Second)
		lookups.Store(0)
		pin("after", 1)
		o.GoOffline()
		fixture.PullThrough(t, n, name+"before")
		fixture.PullThrough(t, n, name+"after")
	})
}
