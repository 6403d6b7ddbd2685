package index

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
)

// rows formats hits as "repo:tag+others".
func rows(hits []Hit) (out []string) {
	for _, h := range hits {
		out = append(out, fmt.Sprintf("%s:%s+%d", h.Repo, h.Tag, h.OtherTags))
	}
	return out
}

func expectGroups(t *testing.T, x *Index, q Query, want ...string) {
	t.Helper()
	q.Group = true
	hits, total := find(t, x, q)
	if diff := cmp.Diff(want, rows(hits)); diff != "" || total != len(want) {
		t.Errorf("%+v: total %d (-want +got):\n%s", q, total, diff)
	}
}

func trust(t *testing.T, x *Index, name string) {
	t.Helper()
	if err := x.Prefer([]ledger.AuthorID{author(name)}); err != nil {
		t.Fatal(err)
	}
}

func TestGroup(t *testing.T) {
	both(t, func(t *testing.T, x *Index) {
		arm := func(r *ledger.Release) {
			r.Platforms, r.Labels = []string{"linux/arm64"}, map[string]string{"index": "99"}
		}
		first := entry("a", 1, "nginx", "9", arm)
		apply(t, x, entry("a", 10, "nginx", "5"), entry("b", 1, "nginx", "b"))
		apply(t, x, first, entry("a", 2, "nginx", "alpine", arm), entry("a", 3, "nginx", "1"))
		trust(t, x, "b")
		for _, text := range []string{"", "nginx", "ngi", "ngnix", "repo:nginx"} {
			expectGroups(t, x, Query{Text: text}, "nginx:b+0", "nginx:9+3")
		}
		expectGroups(t, x, Query{Text: "nginx alpine"}, "nginx:alpine+3", "nginx:b+0")
		expectGroups(t, x, Query{Text: "nginx:1"}, "nginx:1+0")
		expectGroups(t, x, Query{Text: "label:index"}, "nginx:9+1")
		expectGroups(t, x, Query{Platform: "linux/arm64"}, "nginx:9+1")
		expectGroups(t, x, Query{Digest: first.Release.Image.Digest.String()}, "nginx:9+0")
		expectGroups(t, x, Query{Among: &Among{Infohashes: []string{first.Release.Infohash}}}, "nginx:9+0")
		expectGroups(t, x, Query{Authors: []ledger.AuthorID{}})

		apply(t, x, entry("a", 11, "nginx", "1")) // a backport
		expectGroups(t, x, Query{Author: string(author("a"))}, "nginx:9+3")
	})
}

func TestGroupOmitsRevokedTags(t *testing.T) {
	t.Parallel()
	x, w := openAt(t, ""), newWriter(t)
	for _, tag := range []string{"1", "2", "3"} {
		w.release(tag, "content "+tag)
	}
	w.say(&ledger.Revoke{Repo: "app", Tag: "3"})
	applyFrom(t, x, w.ledger, w.entries...)
	expectGroups(t, x, Query{}, "app:2+1")
}

func TestGroupShared(t *testing.T) {
	t.Parallel()
	const repo = "quay.io/org/db"
	x := openAt(t, "")
	arm := said(t, "b", 1, repo+":16", 1, 2)
	arm.Share.Platforms = []string{"linux/arm64/v8"}
	apply(t, x, arm, said(t, "b", 2, repo+":15", 1, 1), said(t, "a", 1, repo+":17", 1, 5), said(t, "a", 2, repo+":9", 1, 3))
	apply(t, x, said(t, "c", 1, repo+":9", 1, 20)) // one more sharer does not make a tag newer
	expectGroups(t, x, Query{Text: "db"}, repo+":17+3")
	expectGroups(t, x, Query{Platform: "linux/amd64"}, repo+":17+2")
	expectGroups(t, x, Query{Platform: "linux/arm64"}, repo+":16+0")
	expectGroups(t, x, Query{Platform: "linux/s390x"})
	trust(t, x, "b")
	expectGroups(t, x, Query{Text: "db"}, repo+":16+3")

	// Beyond the limit, the count includes other platforms, but the tag still has the right one.
	trust(t, x, "nobody")
	var many []*ledger.Entry
	for i := range maxPlatformChecks {
		many = append(many, said(t, "d", uint64(i), fmt.Sprint(repo, ":v", i), 1, 9))
	}
	apply(t, x, many...)
	expectGroups(t, x, Query{Platform: "linux/arm64"}, fmt.Sprint(repo, ":16+", maxPlatformChecks+3))
}

// fillMixed gives x several segments with replaced releases, shared images, a preferred author and a standing.
func fillMixed(t *testing.T, x *Index) {
	t.Helper()
	x.Shuffle([]byte("secret"))
	entries := corpus(400)
	for i, e := range entries {
		e.Release.Repo = entries[i%30].Release.Repo
	}
	for i := range 12 {
		entries = append(entries, said(t, fmt.Sprint("author", i%5), uint64(400+i), fmt.Sprintf("quay.io/o%d/nginx:%d", i%4, i), i, 1+i))
	}
	for batch := range slices.Chunk(entries, 70) {
		apply(t, x, batch...)
	}
	trust(t, x, "author1")
	stand(t, x, map[Repo]int{{entries[0].Author, entries[0].Release.Repo}: 50})
}

// The pages of a grouped search list the repositories of the ungrouped one, in order of first appearance.
func TestGroupAgreesWithAllTags(t *testing.T) {
	type group struct {
		Repo  Repo
		Score float64
		Tags  int
	}
	both(t, func(t *testing.T, x *Index) {
		fillMixed(t, x)
		for _, text := range corpusQueries {
			var want, got []group
			all, _ := find(t, x, Query{Text: text, Limit: MaxWindow})
			for _, h := range all {
				repo := Repo{h.Author, h.Repo}
				if i := slices.IndexFunc(want, func(g group) bool { return g.Repo == repo }); i >= 0 {
					want[i].Tags++
				} else {
					want = append(want, group{repo, h.Score, 1})
				}
			}
			for offset := 0; offset < len(want)+7; offset += 7 {
				page, total := find(t, x, Query{Text: text, Group: true, Offset: offset, Limit: 7})
				if total != len(want) {
					t.Errorf("%q at %d: total %d, want %d", text, offset, total, len(want))
				}
				for _, h := range page {
					got = append(got, group{Repo{h.Author, h.Repo}, h.Score, 1 + h.OtherTags})
				}
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%q (-want +got):\n%s", text, diff)
			}
		}
	})
}
