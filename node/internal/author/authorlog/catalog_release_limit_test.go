package authorlog

import (
	"maps"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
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
