package retention

import (
	"slices"
	"testing"
	"testing/synctest"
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
	c := &releaseCache{ledger: l, ttl: time.Hour, revocations: fakePolicy{}.Revocations, logs: map[ledger.AuthorID]cachedLog{}}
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

func TestExpiredLogIsReadOnlyAfterRevocations(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, key := ledger.New(ledger.NewMem(), "test"), ledgertest.Key(1)
		author := ledgertest.Author(t, l, key)
		if _, err := ledgertest.AppendRelease(t.Context(), l, author, key, ledgertest.Release("app", "1", 0)); err != nil {
			t.Fatal(err)
		}
		var reads, revocations int
		l.ApplyNotices(func(*ledger.Entry, []string) string {
			reads++
			return ""
		})
		c := &releaseCache{
			ledger:      l,
			ttl:         time.Hour,
			revocations: func() int { return revocations },
			logs:        map[ledger.AuthorID]cachedLog{},
		}
		for _, step := range []struct {
			wait               time.Duration
			revocations, reads int
		}{{0, 0, 1}, {c.ttl, 0, 1}, {0, 1, 1}, {c.ttl, 1, 2}, {c.ttl, 1, 2}, {maxLogAge, 1, 3}} {
			advance(step.wait)
			revocations = step.revocations
			all, err := c.of(t.Context(), author)
			if err != nil || len(all) != 1 || reads != step.reads {
				t.Errorf("%+v: got %d releases and %v, after %d reads", step, len(all), err, reads)
			}
		}
	})
}
