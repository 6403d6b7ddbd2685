package index

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

const postgres = "docker.io/library/postgres:17"

// shareOf is the statement that a name was the n-th image, on a day of December.
func shareOf(t testing.TB, full string, n, day int) *ledger.Attest {
	t.Helper()
	repo, tag := splitName(full)
	host, repo, _ := strings.Cut(repo, "/")
	image := digest.FromString(fmt.Sprint(full, n))
	s := ledger.Share{Registry: host, Release: ledger.Release{
		Repo: repo, Tag: tag,
		Image:    ledger.Descriptor{MediaType: "application/vnd.oci.image.manifest.v1+json", Digest: image, Size: 500},
		Size:     int64(1000 + n),
		Infohash: image.Encoded()[:40], Platforms: []string{"linux/amd64"}, Title: fmt.Sprint("image ", n),
		Torrents: ledger.Descriptor{MediaType: "application/vnd.dockchain.torrents.v1+json", Digest: image, Size: 310},
		Layers:   3, Created: time.Date(2026, 12, day, 0, 0, 0, 0, time.UTC),
	}}
	a, err := s.Attest()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// said makes the entry at index i of an author's log that shares an image.
func said(t testing.TB, of string, i uint64, full string, n, day int) *ledger.Entry {
	t.Helper()
	a := shareOf(t, full, n, day)
	s, err := ledger.ShareIn(a)
	if err != nil {
		t.Fatal(err)
	}
	return &ledger.Entry{Author: author(of), Index: i, Type: "attest", Statement: a, Share: s}
}

func refs(hits []Hit) []string {
	out := []string{}
	for _, h := range hits {
		out = append(out, h.Ref())
	}
	return out
}

func known(t testing.TB, x *Index, full string) Known {
	t.Helper()
	all, err := x.Known(t.Context(), 8, full)
	if err != nil {
		t.Fatal(err)
	}
	if all[full] == nil {
		return Known{}
	}
	return *all[full]
}

// people counts those who say each of the images of [shareOf].
func people(k Known) map[string]int {
	out := map[string]int{}
	for _, s := range k.Said {
		out[fmt.Sprint(s.Size-1000, " from ", s.Since.Day(), " to ", s.Last.Day())] += s.People
	}
	return out
}

// A name shared by many authors is one result, with each author's claim counted.
func TestSharedNames(t *testing.T) {
	both(t, func(t *testing.T, x *Index) {
		for i := range 50 {
			apply(t, x, said(t, fmt.Sprint("stranger", i), 1, postgres, 1+i%3/2, 3+i%2))
		}
		apply(t, x, said(t, "alice", 1, "quay.io/org/postgres:17", 5, 4), entry("bob", 1, "postgres", "17"))
		if n, err := x.Len(); err != nil || n != 3 {
			t.Errorf("%d images can be found, %v", n, err)
		}
		for text, want := range map[string][]string{
			"postgres":                      {postgres, string(author("bob")) + "/postgres:17", "quay.io/org/postgres:17"},
			"postgers":                      {postgres, string(author("bob")) + "/postgres:17", "quay.io/org/postgres:17"},
			"postgres:17":                   {postgres, string(author("bob")) + "/postgres:17", "quay.io/org/postgres:17"},
			"docker.io/library/postgres:17": {postgres},
			"quay.io/org/postgres":          {"quay.io/org/postgres:17"},
			"postgres:16":                   {},
			"postgres label:a":              {},
		} {
			hits, total := find(t, x, Query{Text: text})
			got := refs(hits)
			if text == "docker.io/library/postgres:17" || text == "quay.io/org/postgres" {
				got, total = got[:1], 1 // others have some of the words
			}
			if d := cmp.Diff(sorted(want), sorted(got)); d != "" || total != len(want) {
				t.Errorf("%s: %d (-want +got):\n%s", text, total, d)
			}
		}
		if d := cmp.Diff(map[string]int{"1 from 3 to 4": 34, "2 from 3 to 4": 16}, people(known(t, x, postgres))); d != "" {
			t.Errorf("what is said (-want +got):\n%s", d)
		}
		image := digest.FromString(postgres + "2")
		for _, text := range []string{string(image), image.Encoded()[:40]} {
			if hits, _ := find(t, x, Query{Text: text}); len(hits) != 1 || hits[0].Ref() != postgres {
				t.Errorf("%s: %v", text, refs(hits))
			}
		}
	})
}

func sorted(s []string) []string {
	s = append([]string{}, s...)
	slices.Sort(s)
	return s
}

// Images of preferred authors outrank a thousand fake authors, immediately and after a restart.
func TestPreferred(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "index")
	x := openAt(t, dir)
	var flood []*ledger.Entry
	for i := range 1000 {
		who := fmt.Sprint("made-up", i)
		flood = append(flood, said(t, who, 1, postgres, 9, 1), said(t, who, 2, fmt.Sprintf("docker.io/library/postgres:%d", i%100), 9, 1), entry(who, 3, "postgres", "1"))
	}
	apply(t, x, flood...)
	apply(t, x, said(t, "alice", 1, postgres, 1, 5), said(t, "alice", 2, "quay.io/alice/postgres-tools:1", 2, 5), entry("alice", 3, "postgres-x", "1"))
	alice := []ledger.AuthorID{author("alice")}
	first := func() []string {
		hits, _ := find(t, x, Query{Text: "postgres", Limit: 1})
		all, _ := find(t, x, Query{Author: string(author("alice"))})
		return append(refs(hits), refs(all)...)
	}
	release := string(author("alice")) + "/postgres-x:1"
	for _, test := range []struct {
		trusted []ledger.AuthorID
		want    []string
	}{
		{nil, []string{release}},
		{alice, []string{postgres, release, postgres, "quay.io/alice/postgres-tools:1"}},
		{append(alice, author("bob")), []string{postgres, release, postgres, "quay.io/alice/postgres-tools:1"}},
		{nil, []string{release}},
		{alice, []string{postgres, release, postgres, "quay.io/alice/postgres-tools:1"}},
	} {
		if err := x.Prefer(test.trusted); err != nil {
			t.Fatal(err)
		}
		got := first()
		if len(test.trusted) == 0 {
			got = got[1:]
		}
		if d := cmp.Diff(test.want, got); d != "" {
			t.Errorf("%d preferred (-want +got):\n%s", len(test.trusted), d)
		}
	}
	if err := x.Close(); err != nil {
		t.Fatal(err)
	}
	x = openAt(t, dir)
	k := known(t, x, postgres)
	if first()[0] != postgres || len(k.Preferred) != 1 || k.Preferred[0].Title != "image 1" || k.Said[0].Size != 1001 || k.Said[0].Preferred != 1 || k.Said[1].People != 1000 {
		t.Errorf("after a restart: %v, %+v", first(), k)
	}
}

// The best-known lookalike names are found even among many decoys.
func TestAlike(t *testing.T) {
	t.Parallel()
	x := openAt(t, "")
	const real, fake = "docker.io/library/postgres", "docker.io/1ibrary/postgres"
	for i := range 12 {
		apply(t, x, said(t, fmt.Sprint("people", i), 1, real+":17", 1, 3))
	}
	if all, err := x.Alike(t.Context(), real); err != nil || len(all) != 0 {
		t.Errorf("%+v, %v", all, err)
	}
	for i := 1; i < 64; i++ {
		disguised := ""
		for at, c := range "1ibrary" {
			if disguised += string(c); i>>at&1 == 1 {
				disguised += "-"
			}
		}
		apply(t, x, said(t, "mallory", uint64(i), "docker.io/"+disguised+"/postgres:17", 1, 3))
	}
	apply(t, x, said(t, "mallory", 64, fake+":17", 1, 3), said(t, "alice", 1, "d0cker.io/library/postgres:1", 1, 3))
	if err := x.Prefer([]ledger.AuthorID{author("alice")}); err != nil {
		t.Fatal(err)
	}
	all, err := x.Alike(t.Context(), fake)
	if err != nil || len(all) < 3 {
		t.Fatalf("%+v, %v", all, err)
	}
	if all[0].Repo != fake || all[0].People != 1 || all[1].Repo != real || all[1].People != 12 {
		t.Errorf("%+v", all)
	}
	if !slices.ContainsFunc(all, func(s Sharers) bool {
		return s.Repo == "d0cker.io/library/postgres" && s.People == 1 && slices.Equal(s.Preferred, []ledger.AuthorID{author("alice")})
	}) {
		t.Errorf("what alice shares is missing: %+v", all)
	}
}

// The index reports exactly the unrevoked shares, regardless of batching and of Forget and reapplying.
func TestRevokedShares(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(3, 4))
	names := []string{postgres, "docker.io/library/debian:12", "quay.io/org/app:1"}
	x := openAt(t, "")
	var writers []*writer
	for range 4 {
		w := newWriter(t)
		writers = append(writers, w)
		applyLog(t, x, w, 0)
	}
	if err := x.Prefer([]ledger.AuthorID{writers[0].id, writers[1].id}); err != nil {
		t.Fatal(err)
	}
	for step := range 80 {
		w := writers[rng.IntN(len(writers))]
		full, n := names[rng.IntN(len(names))], rng.IntN(4)
		from := len(w.entries)
		switch rng.IntN(6) {
		case 0, 1, 2:
			w.say(shareOf(t, full, n, 1+step%28))
		case 3:
			w.say(&ledger.Revoke{Digest: digest.FromString(fmt.Sprint(full, n))})
		case 4:
			if err := x.Forget(w.id); err != nil {
				t.Fatal(err)
			}
			from = 0
		case 5:
			lastKeys := 0
			for i, e := range w.entries {
				if e.Type == "recover" {
					lastKeys = i
				}
			}
			w.recover(uint64(max(len(w.entries)-rng.IntN(5), lastKeys+1, 1)))
		}
		applyLog(t, x, w, from)
	}
	again := openAt(t, "")
	if err := again.Prefer([]ledger.AuthorID{writers[1].id, writers[0].id}); err != nil {
		t.Fatal(err)
	}
	for _, w := range writers {
		applyLog(t, again, w, 0)
	}
	same := func(when string) {
		t.Helper()
		for _, full := range names {
			one, other := known(t, x, full), known(t, again, full)
			if d := cmp.Diff(other, one); d != "" {
				t.Errorf("%s: %s (-anew +grown):\n%s", when, full, d)
			}
			hits, _ := find(t, x, Query{Text: full, Limit: 1})
			if found := len(hits) == 1 && hits[0].Ref() == full; found != (len(one.Said) > 0) {
				t.Errorf("%s: %s is found: %v, and is said to be %v", when, full, found, one.Said)
			}
		}
		one, _ := find(t, x, Query{Limit: 100})
		other, _ := find(t, again, Query{Limit: 100})
		if d := cmp.Diff(other, one); d != "" {
			t.Errorf("%s (-anew +grown):\n%s", when, d)
		}
	}
	same("in the end")
	for _, w := range writers {
		if err := x.Forget(w.id); err != nil {
			t.Fatal(err)
		}
	}
	if hits, total := find(t, x, Query{}); total != 0 {
		t.Errorf("nobody is known, and %v are found", refs(hits))
	}
}

func applyLog(t *testing.T, x *Index, w *writer, from int) {
	t.Helper()
	if err := x.Apply(w.ledger, w.entries[from:]...); err != nil {
		t.Fatal(err)
	}
}
