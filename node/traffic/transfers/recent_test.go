package transfers

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
)

func TestRecentImagesLast30Days(t *testing.T) {
	t.Parallel()
	var bucket kv.Mem
	now := time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)
	clock := func() time.Time { return now }
	p := newPullList(clock, NewSavings(&bucket, clock, slog.New(slog.DiscardHandler)))
	pull := func(name string, d digest.Digest) *TrackedPull {
		o := p.Begin(PullRequest{Target: name + ":1", Client: fmt.Sprint(p.nextID)}, name)
		p.SetResolved(o, Pulled{Root: image.Descriptor{Digest: d}}, nil)
		return o
	}
	restart := func() {
		next := newPullList(clock, p.savings)
		p.recent.expire(now)
		if err := errors.Join(p.recent.flush(&bucket), next.recent.load(&bucket)); err != nil {
			t.Fatal(err)
		}
		p = next
	}
	check := func(when string, want ...digest.Digest) {
		t.Helper()
		var got []digest.Digest
		for _, img := range p.Recent() {
			got = append(got, img.Digest)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("%s: recent images = %v, want %v", when, got, want)
		}
	}

	pull("alice/db", "replaced")
	pull("alice/db", "db")
	p.SetResolved(pull("alice/db", "failed"), Pulled{}, errors.New("connection lost"))
	p.RecordFetch("alice/tool:1", "tool", "infohash")
	check("at first", "db", "tool")
	for range MaxPulls + 1 {
		pull("alice/web", "web")
	}
	now = now.Add(RecentTTL - time.Second)
	restart()
	check("on the last day", "db", "tool", "web")
	now = now.Add(time.Second)
	check("after 30 days")
	if restart(); len(p.recent.byKey) > 0 {
		t.Errorf("expired records remain: %v", p.recent.byKey)
	}
}

func TestRecentImagesAreBounded(t *testing.T) {
	t.Parallel()
	r := newRecentImages()
	for i := range int64(maxRecent + 1) {
		r.add(RecentImage{Name: fmt.Sprint(i), At: time.Unix(i, 0)})
	}
	if _, oldest := r.byKey["pull/0"]; oldest || len(r.byKey) > maxRecent {
		t.Errorf("%d images remain; the oldest is among them: %v", len(r.byKey), oldest)
	}
}
