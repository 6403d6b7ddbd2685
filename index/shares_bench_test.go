package index

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/ledger"
)

// manyShares are n names shared by n/10 authors.
func manyShares(b *testing.B, n int) []*ledger.Entry {
	var es []*ledger.Entry
	for i := range n {
		es = append(es, said(b, fmt.Sprint("author", i/10), uint64(1+i%10), fmt.Sprintf("docker.io/library/app-%d:1", i), i, 1+i%28))
	}
	return es
}

// manyReleases are as many releases of other names.
func manyReleases(n int) []*ledger.Entry {
	var es []*ledger.Entry
	for i := range n {
		es = append(es, entry(fmt.Sprint("author", i/10), uint64(1+i%10), fmt.Sprint("app-", i), "1"))
	}
	return es
}

// BenchmarkRebuildShared and BenchmarkSearchShared are BenchmarkRebuild and BenchmarkSearch of
// images of other registries.
func BenchmarkRebuildShared(b *testing.B) {
	for what, es := range map[string][]*ledger.Entry{"shares": manyShares(b, 20_000), "releases": manyReleases(20_000)} {
		b.Run(what, func(b *testing.B) {
			for b.Loop() {
				x := openAt(b, filepath.Join(b.TempDir(), "index"))
				apply(b, x, es...)
				x.Close()
			}
		})
	}
}

func BenchmarkSearchShared(b *testing.B) {
	for what, es := range map[string][]*ledger.Entry{"shares": manyShares(b, 20_000), "releases": manyReleases(20_000)} {
		x := openAt(b, filepath.Join(b.TempDir(), "index"))
		x.Shuffle([]byte("as a node does"))
		apply(b, x, es...)
		for _, text := range []string{"app", "apq", "nothing"} {
			b.Run(what+"/"+text, func(b *testing.B) {
				for b.Loop() {
					hits, _ := find(b, x, Query{Text: text})
					if what == "releases" {
						continue
					}
					if _, err := x.Known(b.Context(), 8, refs(hits)...); err != nil {
						b.Fatal(err)
					}
					for _, h := range hits {
						if _, err := x.Alike(b.Context(), h.Repo); err != nil {
							b.Fatal(err)
						}
					}
				}
			})
		}
	}
}
