package retention

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func TestRevokedDigestNeedsNoFullRead(t *testing.T) {
	t.Parallel()
	l, key := ledger.New(ledger.NewMem(), "test"), ledgertest.Key(1)
	author := ledgertest.Author(t, l, key)
	for i, tag := range []string{"spared", "revoked", "other"} {
		r := ledgertest.Release("app", "1", i/2)
		r.Tag = tag
		if _, err := ledgertest.AppendRelease(t.Context(), l, author, key, r); err != nil {
			t.Fatal(err)
		}
	}
	c := &releaseCache{ledger: l, ttl: time.Hour, logs: map[ledger.AuthorID]cachedLog{}}
	revoked := func() (tags []string) {
		all, err := c.of(t.Context(), author)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range all {
			if r.revoked {
				tags = append(tags, r.tag)
			}
		}
		return tags
	}
	revoked()
	expires := c.logs[author].expires
	revoke := &ledger.Revoke{Digest: ledgertest.Release("app", "1", 0).Image.Digest, LastValid: 1}
	if _, err := l.Append(t.Context(), author, []ledger.Key{key}, revoke); err != nil {
		t.Fatal(err)
	}
	if got := revoked(); !slices.Equal(got, []string{"revoked"}) || c.logs[author].expires != expires {
		t.Errorf("revoked: %v; read again: %t", got, c.logs[author].expires != expires)
	}
}
