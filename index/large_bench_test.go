package index

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
)

var commonWords = strings.Fields(`nginx proxy cache redis queue worker web server database postgres mysql tool cli
	alpine debian base runtime python golang build`)

// typicalLog returns the 100 releases of the nth author: 5 repositories with 20 tags each. Each common word is in 5 %
// of the names and in a fifth of all releases.
func typicalLog(n int) []*ledger.Entry {
	rng := rand.New(rand.NewPCG(uint64(n), 1))
	common := func() string { return commonWords[rng.IntN(len(commonWords))] }
	var log []*ledger.Entry
	for range 5 {
		repo := fmt.Sprintf("%s-x%x", common(), rng.IntN(1<<16))
		text := titled(common()+" image", fmt.Sprintf("A %s for %s, from project p%d", common(), common(), rng.IntN(1e5)))
		for tag := range 20 {
			log = append(log, entry(fmt.Sprint("author", n), uint64(len(log)), repo, fmt.Sprint("1.", tag), text,
				func(r *ledger.Release) { r.Platforms = []string{"linux/amd64", "linux/arm64"}[:1+tag%2] }))
		}
	}
	return log
}

var typicalQueries = []string{
	"", "nginx", "ngi", "ngnix", "web server python", "databse toool", "nothing", "linux", "image for linux",
	"nginx unknown", "platform:linux/arm64", "nginx:1.7",
}

// BenchmarkSearchLarge searches among 100,000 releases.
func BenchmarkSearchLarge(b *testing.B) {
	x := openAt(b, filepath.Join(b.TempDir(), "index"))
	x.Shuffle([]byte("secret"))
	if err := x.Prefer([]ledger.AuthorID{author("author1"), author("author500"), author("author999")}); err != nil {
		b.Fatal(err)
	}
	for n := range 1000 {
		apply(b, x, typicalLog(n)...)
	}
	for _, group := range []bool{false, true} {
		for _, text := range typicalQueries {
			b.Run(fmt.Sprintf("group=%t/%s", group, text), func(b *testing.B) {
				for b.Loop() {
					find(b, x, Query{Text: text, Group: group})
				}
			})
		}
	}
}

// BenchmarkSearchManyTags searches one author's ten repositories.
func BenchmarkSearchManyTags(b *testing.B) {
	for _, releases := range []int{1000, 100_000} {
		x := openAt(b, filepath.Join(b.TempDir(), "index"))
		var log []*ledger.Entry
		for n := range releases / 4 {
			for _, tag := range []string{fmt.Sprint("sha-", n), fmt.Sprint("v1.", n), "main", "latest"} {
				log = append(log, entry("alice", uint64(len(log)), fmt.Sprint("app", n%10), tag, titled("Shop", "")))
			}
		}
		apply(b, x, log...)
		b.Run(fmt.Sprintf("%d/first", releases), func(b *testing.B) {
			for b.Loop() {
				x.ranks.Load().reset()
				find(b, x, Query{Text: "app3"})
			}
		})
		for _, group := range []bool{false, true} {
			for _, text := range []string{"app", "app3", "shop"} {
				b.Run(fmt.Sprintf("%d/group=%t/%s", releases, group, text), func(b *testing.B) {
					find(b, x, Query{Text: text, Group: group}) // loads the sort keys
					for b.Loop() {
						find(b, x, Query{Text: text, Group: group})
					}
				})
			}
		}
	}
}
