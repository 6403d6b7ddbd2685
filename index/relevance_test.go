package index

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
)

func readTable(t *testing.T, file string) (table [][]string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			table = append(table, strings.Split(strings.TrimSpace(line), "|"))
		}
	}
	return table
}

// TestRelevance measures the share of right first rows. The queries are model-labelled.
func TestRelevance(t *testing.T) {
	t.Parallel()
	x, authors := openAt(t, ""), map[ledger.AuthorID]string{}
	if err := x.Prefer([]ledger.AuthorID{author("library"), author("ops")}); err != nil {
		t.Fatal(err)
	}
	var entries []*ledger.Entry
	for _, row := range readTable(t, "testdata/catalogue.txt") {
		by, repo, _ := strings.Cut(row[0], "/")
		authors[author(by)] = by
		for tag := range strings.FieldsSeq(row[1]) {
			entries = append(entries, entry(by, uint64(len(entries)), repo, tag, titled("", row[2])))
		}
	}
	apply(t, x, entries...)
	parts := map[string][][]string{}
	for i, row := range readTable(t, "testdata/queries.txt") {
		part := []string{"tuning", "tuning", "held-out"}[i%3]
		parts[part] = append(parts[part], row)
	}
	for part, queries := range parts {
		t.Run(part, func(t *testing.T) {
			right := 0
			for _, row := range queries {
				var repo, tag string
				if hits, _ := find(t, x, Query{Text: row[0], Group: true}); len(hits) > 0 {
					repo, tag = authors[hits[0].Author]+"/"+hits[0].Repo, hits[0].Tag
				}
				if want := strings.Fields(row[1]); slices.Contains(want, repo) || slices.Contains(want, repo+":"+tag) {
					right++
				} else {
					t.Logf("%q gives %s:%s, want %s", row[0], repo, tag, row[1])
				}
			}
			t.Logf("%d of %d first rows are right", right, len(queries))
			if right*10 < len(queries)*9 {
				t.Error("want at least 90 %")
			}
		})
	}
}
