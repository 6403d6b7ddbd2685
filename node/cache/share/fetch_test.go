package share

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/upstream"
)

// alone returns a Sharer that has no registry to ask.
func alone(t *testing.T) *Sharer {
	t.Helper()
	l := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{})
	deps := Deps{Me: l.Me, Store: l.Store, Ledger: l.Ledger, Transfers: l.Transfers, Catalog: l.Catalog}
	deps.Net = offline.Network{}
	deps.Puller = mirror.NewPuller(mirror.PullerDeps{
		Store: l.Store, Transfers: l.Transfers, Gates: seedtest.NewSeeder(t, l),
	}, authortest.DiscardLogger)
	return New(deps, authortest.DiscardLogger)
}

// says has a new author share the n-th postgres:17, since a day.
func (s *Sharer) says(t *testing.T, n, day int) ledger.AuthorID {
	t.Helper()
	share := &ledger.Share{Registry: "docker.io", Release: ledgertest.Release("library/postgres", "17", n)}
	share.Created = time.Date(2026, 12, day, 0, 0, 0, 0, time.UTC)
	st, err := share.Attest()
	if err != nil {
		t.Fatal(err)
	}
	a := authortest.NewAuthor(t)
	if _, err := a.Ledger.Append(t.Context(), a.ID, []ledger.Key{a.Key}, st); err != nil {
		t.Fatal(err)
	}
	authortest.ImportLog(t, s.deps.Ledger, a)
	if _, err := s.deps.Catalog.IndexLog(t.Context(), a.ID, 0, 2); err != nil {
		t.Fatal(err)
	}
	return a.ID
}

// Without the registry, trusted sharers resolve a tag if they agree.
func TestResolveByTrustedSharers(t *testing.T) {
	t.Parallel()
	x := alone(t)
	ref := upstream.Ref{Host: "docker.io", Repo: "library/postgres", Tag: "17"}
	one, two := ledgertest.Release("library/postgres", "17", 1).Image.Digest, ledgertest.Release("library/postgres", "17", 2).Image.Digest
	decide := func(when, want string, says ...string) {
		t.Helper()
		sharers, more, err := x.deps.Catalog.Shares.Of(ref.String())
		if err != nil {
			t.Fatal(err)
		}
		got, err := x.resolve(t.Context(), ref, sharers, more)
		if string(got.root) != want || (err == nil) != (want != "") {
			t.Errorf("%s: %q, %v", when, got.root, err)
		}
		for _, text := range says {
			if err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("%s: %v does not say %q", when, err, text)
			}
		}
	}
	decide("nobody shares it", "", "nobody known to this node shares docker.io/library/postgres:17")
	x.says(t, 2, 3)
	x.says(t, 2, 1)
	alice, bob := x.says(t, 1, 9), x.says(t, 2, 8)
	decide("strangers", "", "nobody you trust", "postgres@"+string(two)+" (3 people, since 1 December 2026)", "postgres@"+string(one)+" (1 person, since 9 December 2026)")
	x.deps.Catalog.SetTrustedAuthors([]ledger.AuthorID{alice})
	decide("alice is trusted", string(one))
	x.deps.Catalog.SetTrustedAuthors([]ledger.AuthorID{alice, bob})
	decide("they disagree", "", "disagree")
	sharers, _, err := x.deps.Catalog.Shares.Of(ref.String())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := x.resolve(t.Context(), ref, sharers, 0); !errors.Is(err, api.ErrUndecided) {
		t.Errorf("got %v", err)
	}
}

// Corrupt share records are skipped, and the others are still returned.
func TestRecords(t *testing.T) {
	t.Parallel()
	x := alone(t)
	const name = "docker.io/library/postgres:17"
	now := seededImage{Infohash: authortest.FakeInfohash, Root: ledgertest.Release("a", "1", 1).Image.Digest}
	if err := x.updateRecord(shareEntry{name: name, platform: "linux/arm64", shareRecord: shareRecord{Current: now, Follow: true}}); err != nil {
		t.Fatal(err)
	}
	next := now
	next.Infohash = strings.Repeat("1", 40)
	for _, g := range []seededImage{next, next, now, next} { // it goes back and forth
		if err := x.updateRecord(shareEntry{name: name, platform: "linux/arm64", shareRecord: shareRecord{Current: g}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := x.deps.Store.Sharing().Update(func(tx kv.Txn) error { return tx.Set(name+" *", []byte(`{"now":{"infohash":"x"}}`)) }); err != nil {
		t.Fatal(err)
	}
	all, err := x.records(name)
	if err != nil || len(all) != 1 || all[0].Current != next || len(all[0].Previous) != 1 || all[0].Previous[0].Infohash != now.Infohash || all[0].Previous[0].Until.IsZero() {
		t.Errorf("%+v, %v", all, err)
	}
	if other, err := x.records("docker.io/library/postgres:1"); err != nil || len(other) != 0 {
		t.Errorf("of another tag: %+v, %v", other, err)
	}
	if !x.IsShared(next.Infohash) || x.IsShared(now.Infohash) {
		t.Error("what it is now stays, and what it was may go")
	}
}
