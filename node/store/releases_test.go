package store

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

func TestReleasesOf(t *testing.T) {
	t.Parallel()
	s, err := Open(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	ih, d := strings.Repeat("ab", 20), digest.FromString("root")
	a, b := ledger.AuthorIDOf([]byte("a")), ledger.AuthorIDOf([]byte("b"))
	if b < a {
		a, b = b, a
	}
	release := func(author ledger.AuthorID, index uint64) *ledger.Entry {
		return &ledger.Entry{Author: author, Index: index, Release: &ledger.Release{
			Infohash: ih, Image: ledger.Descriptor{Digest: d},
		}}
	}
	entries := []*ledger.Entry{release(a, 1), {Author: a, Index: 2}, release(b, 7), release(a, 3), release(a, 1)}
	for range 2 { // told twice, known once
		if err := s.NoteReleases(entries...); err != nil {
			t.Fatal(err)
		}
	}
	want := []ReleaseAt{{a, 3}, {a, 1}, {b, 7}}
	got, err := s.ReleasesOf(ih)
	if err != nil || !cmp.Equal(got, want) {
		t.Fatalf("by infohash: %v, %v", cmp.Diff(want, got), err)
	}
	got, err = s.ReleasesOfDigest(d)
	if err != nil || !cmp.Equal(got, want) {
		t.Fatalf("by digest: %v, %v", cmp.Diff(want, got), err)
	}
	if got, err := s.ReleasesOf(strings.Repeat("00", 20)); err != nil || len(got) != 0 {
		t.Fatalf("of an unknown infohash: %v, %v", got, err)
	}

	// A flood hides neither its author's newest release nor other authors.
	for i := range uint64(2 * maxReleases) {
		entries = append(entries, release(a, i+1))
	}
	if err := s.NoteReleases(entries...); err != nil {
		t.Fatal(err)
	}
	got, err = s.ReleasesOfDigest(d)
	if err != nil || len(got) != maxReleases+1 || got[0].Index != 2*maxReleases || got[maxReleases].Author != b {
		t.Fatalf("after a flood: %d releases, %v", len(got), err)
	}
	if got, err := s.ReleasesOfDigestBy(d, a); err != nil || len(got) != 2*maxReleases {
		t.Fatalf("of one author: %d releases, %v", len(got), err)
	}
}

// A change of keys replaces a history. Its releases must not lead to the entries that now have their indexes.
func TestReleasesOfReplacedHistory(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, err := Open(t.TempDir(), slog.New(slog.DiscardHandler))
	check(err)
	defer s.Close()
	key, next := ledgertest.Key(1), ledgertest.Key(2)
	in := ledger.Inception{
		Network:       "public",
		Keys:          []ledger.PublicKey{key.Public()},
		Threshold:     1,
		Next:          []string{next.Public().Fingerprint()},
		NextThreshold: 1,
	}
	ours, theirs := ledger.New(s.Ledgers(), "public"), ledger.New(ledger.NewMem(), "public")
	id, err := ours.Incept(t.Context(), in, key)
	check(err)
	_, err = theirs.Incept(t.Context(), in, key)
	check(err)
	var old []*ledger.Entry
	for n := range 4 {
		e, _, err := ledgertest.Append(t, ours, id, key, "app", "1", n).Verify()
		check(err)
		old = append(old, e)
	}
	check(s.NoteReleases(old...))

	ledgertest.Append(t, theirs, id, key, "app", "1", 0)
	to := ledger.KeySet{Keys: []ledger.PublicKey{next.Public()}, Threshold: 1, NextThreshold: 1}
	to.Next = []string{ledgertest.Key(3).Public().Fingerprint()}
	_, err = theirs.Rotate(t.Context(), id, []ledger.Key{next}, to)
	check(err)
	head := ledgertest.Append(t, theirs, id, next, "app", "1", 9)
	leaves, err := theirs.Leaves(id, 0, head.Index+1)
	check(err)
	_, err = ours.Extend(t.Context(), id, 0, leaves, head.Checkpoint)
	check(err)
	if left, err := s.DigestsFrom("sha256:"); err != nil || len(left) != 1 {
		t.Errorf("digests %v are left, want only the common one: %v", left, err)
	}

	check(s.NoteReleases(old...)) // as after a crash
	for i, e := range old {
		if got, err := s.ReleasesOfDigest(e.Release.Image.Digest); err != nil || (len(got) > 0) != (i == 0) {
			t.Errorf("the image of former entry %d: %v, %v", e.Index, got, err)
		}
	}
}
