package transfers

import (
	"log/slog"
	"strconv"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
)

func TestPullLease(t *testing.T) {
	t.Parallel()
	listings := map[digest.Digest]listing{
		"index": {parts: []uint32{checksum("amd64"), checksum("arm64")}, manifests: []digest.Digest{"amd64", "arm64"}},
		"amd64": {parts: []uint32{checksum("a"), checksum("b")}},
		"arm64": {parts: []uint32{checksum("c"), checksum("d")}},
	}
	for name, tt := range map[string]struct {
		read, cutOff, reading string // one letter for each blob
		after                 time.Duration
		leased                bool
	}{
		"before the first blob": {leased: true},
		"between blobs":         {read: "a", after: LeaseTimeout - 1, leased: true},
		"silent client":         {read: "a", after: LeaseTimeout},
		"long request":          {read: "a", reading: "b", after: time.Hour, leased: true},
		"may resume":            {read: "a", cutOff: "b", leased: true},
		"whole platform":        {read: "ab"},
		"second platform":       {read: "abc", leased: true},
		"clock set back":        {read: "a", after: -time.Hour},
	} {
		now := time.Now()
		clock := func() time.Time { return now }
		p := newPullList(clock, NewSavings(&kv.Mem{}, clock, slog.New(slog.DiscardHandler)))
		p.listingOf = func(d digest.Digest) (listing, bool) { return listings[d], true }
		const repo = "quay.io/org/app"
		o := p.Begin(PullRequest{Target: repo + ":1", Client: "a"}, repo)
		p.SetResolved(o, Pulled{Root: image.Descriptor{Digest: "index"}}, nil)
		for i, blob := range tt.read + tt.cutOff + tt.reading {
			ctx, c := WithClient(t.Context(), "a", "")
			c.Reads = true
			p.BeginRead(ctx, repo, digest.Digest(blob))
			if i < len(tt.read+tt.cutOff) {
				c.Finish(i < len(tt.read), nil)
			}
		}
		now = now.Add(tt.after)
		if got := len(p.LeasedImages(LeaseTimeout)) > 0; got != tt.leased {
			t.Errorf("%s: leased = %v", name, got)
		}
	}
}

func TestReadLogIsBounded(t *testing.T) {
	t.Parallel()
	l := NewReadLog(time.Now)
	for i := range maxLoggedReads {
		l.Record(digest.Digest(strconv.Itoa(i)))
	}
	l.Record("last")
	if all := l.Drain(); len(all) != maxLoggedReads || all["last"].IsZero() || !l.IsEmpty() {
		t.Errorf("%d reads, the last at %v", len(all), all["last"])
	}
}
