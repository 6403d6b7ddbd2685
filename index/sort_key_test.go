package index

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
)

func stand(t testing.TB, x *Index, all map[Repo]int) {
	t.Helper()
	if err := x.Stand(all); err != nil {
		t.Fatal(err)
	}
}

// owners are whose answers are, as names has them.
func owners(hits []Hit, names ...string) []string {
	called := map[ledger.AuthorID]string{}
	for _, name := range names {
		called[author(name)] = name
	}
	out := []string{}
	for _, h := range hits {
		out = append(out, called[h.Author])
	}
	return out
}

// Equal matches rank by preferred author, then by standing, which carries over to new releases.
func TestStand(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "index")
	x := openAt(t, dir)
	people := []string{"alice", "bob", "cyd", "dan"}
	for _, who := range people {
		apply(t, x, entry(who, 1, "nginx", "1"), entry(who, 2, "nginx-tools", "1", titled("", "tools for nginx")))
	}
	if err := x.Prefer([]ledger.AuthorID{author("dan")}); err != nil {
		t.Fatal(err)
	}
	expect := func(what, text string, want ...string) {
		t.Helper()
		hits, total := find(t, x, Query{Text: text})
		if d := cmp.Diff(want, owners(hits, people...)[:len(want)]); d != "" || total != 8 {
			t.Errorf("%s: %d answers (-want +got):\n%s", what, total, d)
		}
		for i := 1; i < len(hits); i++ {
			if hits[i].Score > hits[i-1].Score {
				t.Errorf("%s: score %v after %v", what, hits[i].Score, hits[i-1].Score)
			}
		}
	}
	stand(t, x, map[Repo]int{{author("alice"), "nginx"}: 50, {author("cyd"), "nginx"}: 80, {author("cyd"), "nginx-tools"}: 9, {author("bob"), "nginx"}: 1, {author("bob"), "nginx-tools"}: 10})
	expect("by standing", "nginx", "dan", "cyd", "alice", "bob", "dan", "bob", "cyd", "alice")
	apply(t, x, entry("alice", 3, "nginx", "1"), entry("bob", 3, "nginx", "2")) // an update, and another tag
	if hits, _ := find(t, x, Query{Text: "nginx"}); !slices.Equal(owners(hits, people...)[:5], []string{"dan", "cyd", "alice", "bob", "bob"}) {
		t.Errorf("after an update: %v", owners(hits, people...))
	}
	apply(t, x, entry("bob", 4, "other", "2"))
	if err := x.Close(); err != nil {
		t.Fatal(err)
	}
	x = openAt(t, dir)
	apply(t, x, entry("cyd", 5, "nginx", "1"))
	if hits, _ := find(t, x, Query{Text: "nginx", Tag: "1"}); !slices.Equal(owners(hits, people...)[:4], []string{"dan", "cyd", "alice", "bob"}) {
		t.Errorf("after a restart: %v", owners(hits, people...))
	}
	stand(t, x, map[Repo]int{{author("bob"), "nginx"}: 30, {author("alice"), "nginx"}: 20})
	if hits, _ := find(t, x, Query{Text: "nginx", Tag: "1"}); !slices.Equal(owners(hits, people...)[:4], []string{"dan", "bob", "alice", "cyd"}) {
		t.Errorf("changed: %v", owners(hits, people...))
	}
}

// Shared images rank by their repository's standing, even after a tag moves.
func TestStandShared(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "index")
	x := openAt(t, dir)
	repo := func(host string) string { return host + "/org/postgres" }
	for i, host := range []string{"one.example", "ghcr.io", "quay.io", "two.example"} {
		apply(t, x, said(t, "bob", uint64(i+1), repo(host)+":17", i, 1))
	}
	apply(t, x, said(t, "dan", 1, repo("quay.io")+":17", 2, 1))
	if err := x.Prefer([]ledger.AuthorID{author("dan")}); err != nil {
		t.Fatal(err)
	}
	expect := func(what string, want ...string) {
		t.Helper()
		hits, _ := find(t, x, Query{Text: "org postgres"})
		for i := range want {
			want[i] = repo(want[i]) + ":17"
		}
		if d := cmp.Diff(want, refs(hits)[:len(want)]); d != "" {
			t.Errorf("%s (-want +got):\n%s", what, d)
		}
	}
	stand(t, x, map[Repo]int{{Name: repo("one.example")}: 50, {Name: repo("ghcr.io")}: 80})
	expect("by standing", "quay.io", "ghcr.io", "one.example", "two.example")
	apply(t, x, said(t, "bob", 5, repo("one.example")+":17", 7, 2))
	if err := x.Close(); err != nil {
		t.Fatal(err)
	}
	x = openAt(t, dir)
	apply(t, x, said(t, "eve", 1, repo("ghcr.io")+":17", 8, 2))
	expect("after a restart, of tags that moved", "quay.io", "ghcr.io", "one.example", "two.example")
	stand(t, x, map[Repo]int{{Name: repo("one.example")}: 50, {Name: repo("ghcr.io")}: 20})
	expect("changed", "quay.io", "one.example", "ghcr.io", "two.example")
}

// Ties have a stable order that is independent of the order of IDs.
func TestShuffle(t *testing.T) {
	t.Parallel()
	var es []*ledger.Entry
	for i := range 40 {
		es = append(es, entry(fmt.Sprint("author", i), 1, "nginx", "1"), entry(fmt.Sprint("author", i), 2, "nginx", "2"))
	}
	dir := filepath.Join(t.TempDir(), "index")
	x := openAt(t, dir)
	apply(t, x, es...)
	order := func(secret, text string) []string {
		t.Helper()
		x.Shuffle([]byte(secret))
		hits, _ := find(t, x, Query{Text: text, Limit: 100})
		var paged []Hit
		for offset := 0; offset < 80; offset += 7 {
			page, _ := find(t, x, Query{Text: text, Limit: 7, Offset: offset})
			paged = append(paged, page...)
		}
		if d := cmp.Diff(hits, paged); d != "" || len(hits) != 80 {
			t.Errorf("%d answers, and pages differ from the whole:\n%s", len(hits), d)
		}
		return refs(hits)
	}
	for _, text := range []string{"nginx", ""} {
		one := order("one", text)
		if slices.IsSorted(one) {
			t.Errorf("%q: in the order of ids", text)
		}
		if err := x.Close(); err != nil {
			t.Fatal(err)
		}
		x = openAt(t, dir)
		if d := cmp.Diff(one, order("one", text)); d != "" {
			t.Errorf("%q: another order after a restart:\n%s", text, d)
		}
		if slices.Equal(one, order("another", text)) {
			t.Errorf("%q: the same order with another secret", text)
		}
	}
}
