package retention

import (
	"context"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
)

// attach releases a referrer of subject.
func (n *testNode) attach(subject digest.Digest, suffix string) *fakeImage {
	return n.release("alice/app:" + image.ReferrersTag(subject) + suffix)
}

// userFetch fetches img as the user does, and reports whether that warned.
func (n *testNode) userFetch(pulls pullService, img *fakeImage) (warned bool) {
	n.t.Helper()
	return n.userFetchAwaiting(pulls, img, false)
}

func (n *testNode) userFetchAwaiting(pulls pullService, img *fakeImage, await bool) (warned bool) {
	n.t.Helper()
	user := NewUserPulls(pulls, n.pinner, n.donor)
	n.t.Cleanup(user.Stop)
	opts := pull.Options{Progress: func(p api.Progress) { warned = warned || p.Warning != "" }}
	_, err := user.Fetch(n.t.Context(), api.FetchRequest{Target: img.name, AwaitAttached: await}, opts)
	n.check(err)
	return warned
}

// A slowLink takes ten seconds for a referrer. Bytes arrive all the time, unless it is silent.
type slowLink struct {
	*fakeFetcher
	isSilent bool
}

func (l slowLink) Fetch(ctx context.Context, req api.FetchRequest, opts pull.Options) (api.Fetched, error) {
	for done := int64(1); req.Behind && done <= 20; done++ {
		time.Sleep(time.Second / 2)
		if !l.isSilent {
			opts.Progress(api.Progress{Step: "fetch", Done: done})
		}
	}
	return l.fakeFetcher.Fetch(ctx, req, opts)
}

func TestFetchCachesReferrers(t *testing.T) {
	t.Parallel()
	runNode(t, "none", StorageConfig{}, func(t *testing.T, n *testNode) {
		expect(t, "warned", n.userFetch(n.fetcher, n.release("alice/app:1")), false)
		expect(t, "fetches", len(n.fetcher.attempts()), 1)
	})
	runNode(t, "which", StorageConfig{}, func(t *testing.T, n *testNode) {
		img := n.release("alice/app:1")
		n.attach(img.Digest, ".sig")
		n.attach(n.attach(img.Digest, "").Digest, ".sig")
		n.attach(digest.FromBytes(img.layer), ".att") // as for a platform of an index
		n.attach(digest.FromString("another image"), ".sig")
		removed(n, n.attach(img.Digest, ".sbom"))
		revocation := &ledger.Revoke{Digest: n.attach(img.Digest, ".att").Digest, Reason: "wrong"}
		_, err := n.alice.Ledger.Append(t.Context(), n.alice.ID, []ledger.Key{n.alice.Key}, revocation)
		n.check(err)
		expect(t, "warned", n.userFetch(n.fetcher, img), false)
		expect(t, "stored", n.which(n.isSeeded), []int{0, 1, 2, 3, 4})

		before := len(n.fetcher.attempts())
		n.userFetch(n.fetcher, img)
		expect(t, "fetches of a repetition", len(n.fetcher.attempts())-before, 1)
	})
	runNode(t, "too large", StorageConfig{}, func(t *testing.T, n *testNode) {
		img := n.release("alice/app:1")
		n.releaseSized("alice/app:"+image.ReferrersTag(img.Digest), []byte("SBOM"), maxAttachedBytes)
		n.attach(img.Digest, ".sig")
		expect(t, "warned", n.userFetch(n.fetcher, img), true)
		expect(t, "stored", n.which(n.isSeeded), []int{0, 2})
	})
	runNode(t, "absent", StorageConfig{}, func(t *testing.T, n *testNode) {
		img, began := n.release("alice/app:1"), time.Now()
		n.attach(img.Digest, "").dead = true
		n.attach(img.Digest, ".sig")
		expect(t, "warned", n.userFetch(n.fetcher, img), true)
		expect(t, "within a second", time.Since(began) <= time.Second, true)
		expect(t, "stored", n.which(n.isSeeded), []int{0, 2})
	})
	runNode(t, "slow link", StorageConfig{}, func(t *testing.T, n *testNode) {
		img, began := n.release("alice/app:1"), time.Now()
		signature := n.attach(img.Digest, ".sig")
		expect(t, "warned", n.userFetch(slowLink{fakeFetcher: n.fetcher}, img), true)
		expect(t, "within a second", time.Since(began) <= time.Second, true)
		advance(time.Minute)
		expect(t, "stored", n.isSeeded(signature), true)
	})
	runNode(t, "slow link of a temporary node", StorageConfig{}, func(t *testing.T, n *testNode) {
		img := n.release("alice/app:1")
		signature := n.attach(img.Digest, ".sig")
		expect(t, "warned", n.userFetchAwaiting(slowLink{fakeFetcher: n.fetcher}, img, true), false)
		expect(t, "stored", n.isSeeded(signature), true)
	})
	runNode(t, "late holder", StorageConfig{}, func(t *testing.T, n *testNode) {
		img := n.release("alice/app:1")
		signature := n.attach(img.Digest, ".sig")
		expect(t, "warned", n.userFetch(slowLink{n.fetcher, true}, img), true)
		advance(time.Minute)
		expect(t, "stored", n.isSeeded(signature), true)
	})
	runNode(t, "full quota", StorageConfig{Quota: imageSize * 3 / 2, Settle: -1}, func(t *testing.T, n *testNode) {
		img := n.release("alice/app:1")
		n.attach(img.Digest, ".sig")
		expect(t, "warned", n.userFetchAwaiting(slowLink{fakeFetcher: n.fetcher}, img, true), true)
		expect(t, "stored", n.which(n.isSeeded), []int{0})
	})
}

func TestFetchedReferrersAreEvictedWithTheImage(t *testing.T) {
	t.Parallel()
	for name, is := range map[string]condition{"valid": plain, "revoked": revoked} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			img := n.release("alice/app:1")
			n.attach(img.Digest, ".sig")
			n.userFetch(n.fetcher, img)
			is(n, img)
			advance(time.Hour)
			n.collect(api.CollectRequest{To: new(n.blobs.Usage().Used() - 1)})
			expect(t, "stored", n.which(n.isSeeded), nil)
		})
	}
}
