package index

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func rank(t *testing.T, x *Index, q Query, hits []Hit) []Hit {
	t.Helper()
	ranked, err := x.Rank(t.Context(), q, hits)
	if err != nil {
		t.Fatal(err)
	}
	return ranked
}

func TestRankAgreesWithSearch(t *testing.T) {
	t.Parallel()
	x := openAt(t, "")
	fillMixed(t, x)
	all, _ := find(t, x, Query{Limit: MaxWindow})
	for i, text := range corpusQueries {
		q := Query{Text: text, Group: i%2 == 1, Limit: MaxWindow}
		want, _ := find(t, x, q)
		if diff := cmp.Diff(want, rank(t, x, q, all)); diff != "" {
			t.Errorf("%+v (-want +got):\n%s", q, diff)
		}
	}
}

func TestRankForeignHits(t *testing.T) {
	t.Parallel()
	x := openAt(t, "")
	trust(t, x, "friend")
	revoked := RecordOf(entry("a", 9, "my-app", "revoked"))
	revoked.Revoked = "by its author"
	hits := []Hit{
		{Record: RecordOf(entry("a", 5, "my-app", "1")), Score: 99},
		{Record: RecordOf(entry("a", 1, "my-app", "1"))},
		{Record: RecordOf(entry("a", 2, "my-app", "2")), OtherTags: 7},
		{Record: RecordOf(entry("a", 3, "unrelated", "1"))},
		{Record: revoked},
		{Record: RecordOf(entry("friend", 1, "your-app", "1")), OtherTags: -1},
	}
	for group, want := range map[bool][]string{
		false: {"your-app:1+0", "my-app:2+0", "my-app:1+0"},
		true:  {"your-app:1+0", "my-app:2+7"},
	} {
		got := rank(t, x, Query{Text: "app", Group: group, Offset: 1, Limit: 1}, hits)
		if diff := cmp.Diff(want, rows(got)); diff != "" {
			t.Errorf("group %t (-want +got):\n%s", group, diff)
		}
	}
	if got := rank(t, x, Query{}, nil); len(got) != 0 {
		t.Errorf("ranking nothing gives %v", got)
	}
	expectGroups(t, x, Query{}) // nothing was added
}
