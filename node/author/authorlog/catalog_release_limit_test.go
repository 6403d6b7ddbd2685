package authorlog

import (
	"maps"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/store"
)

// Neither her own later tags nor strangers' copies hide a selected author's releases, and strangers stay limited.
func TestReleasesOfDigestBeyondLimit(t *testing.T) {
	t.Parallel()
	const n = maxImageReleases + 10
	c, r := ofMany(t, 0), &ledger.Release{Infohash: "ab"}
	r.Image.Digest = digest.FromString("image")
	var entries []*ledger.Entry
	for i := range uint64(n) {
		for _, author := range []ledger.AuthorID{"a", "b", "c"} {
			entries = append(entries, &ledger.Entry{Author: author, Index: i, Release: r})
		}
	}
	if err := c.deps.Store.NoteReleases(entries...); err != nil {
		t.Fatal(err)
	}
	all, err := c.ReleasesOfDigest(r.Image.Digest, func(author ledger.AuthorID) bool { return author == "b" })
	got := map[ledger.AuthorID]int{}
	for _, at := range all {
		got[at.Author]++
	}
	if want := (map[ledger.AuthorID]int{"a": maxImageReleases, "b": n, "c": 4}); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

// A link without an author means the release that it names, however many tags a stranger has given the image since.
func TestLinkWithoutAuthorBeyondLimit(t *testing.T) {
	t.Parallel()
	stores, stranger := authortest.OpenStores(t), authortest.NewAuthor(t)
	c := open(t, stores, fixtureConfig{}).Catalog
	stranger.Release(t, "first", authortest.FakeInfohash)
	for range maxImageReleases {
		stranger.Release(t, "latest", authortest.FakeInfohash)
	}
	authortest.ImportLog(t, stores.Ledger, stranger)
	err := stores.Ledger.EntriesOf(t.Context(), stranger.ID, 0, func(e *ledger.Entry) error {
		return c.deps.Store.NoteReleases(e)
	})
	if err != nil {
		t.Fatal(err)
	}
	target, err := c.ParseTarget("magnet:?xt=urn:btih:" + authortest.FakeInfohash + "&dn=app:first")
	if err != nil {
		t.Fatal(err)
	}
	if all, err := c.Releases(t.Context(), target); err != nil || len(all) != 1 || all[0].Tag != "first" {
		t.Errorf("got %d releases, %v; want only app:first", len(all), err)
	}
}

func TestManyTagsDisplaceNoOtherAuthor(t *testing.T) {
	t.Parallel()
	all := []store.ReleaseAt{{Author: "a", Index: 3}, {Author: "a", Index: 2}, {Author: "b", Index: 1}}
	if got, want := newestOfEachAuthor(all, 2), []store.ReleaseAt{all[0], all[2]}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
