package delta

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestCachedNamesEqualFreshOnes(t *testing.T) {
	t.Parallel()
	alice, r := authortest.NewAuthor(t), rand.New(rand.NewPCG(1, 0))
	deps := UpdaterDeps{Store: authortest.OpenStores(t).Store, Ledger: alice.Ledger, Inventory: seed.NewInventory()}
	cached, repo := &Updater{deps: deps}, ""
	tags, followed := map[metainfo.Infohash][]string{}, &Updater{deps: deps}
	followed.deps.TagsIn = func(context.Context, ledger.AuthorID, string) (map[metainfo.Infohash][]string, bool) {
		return tags, true
	}
	list := func(u *Updater) (all []string) {
		for _, img := range u.releasedIn(t.Context(), alice.ID, repo) {
			all = append(all, fmt.Sprint(img.Record.Infohash, slices.Compact(slices.Sorted(slices.Values(img.tags)))))
		}
		return all
	}
	for step := range 100 {
		switch ih := (metainfo.Infohash{1, byte(r.IntN(8))}); r.IntN(4) {
		case 0:
			tags[ih] = append(tags[ih], fmt.Sprint(step))
			e, _, err := alice.Release(t, fmt.Sprint(step), ih.String()).Verify()
			if err == nil {
				repo, err = e.Release.Repo, deps.Store.NoteReleases(e)
			}
			if err != nil {
				t.Fatal(err)
			}
		case 1:
			deps.Inventory.Remove(ih)
		default:
			rec := store.Held{Infohash: ih.String(), Added: time.Unix(r.Int64N(5), 0)}
			deps.Inventory.Add(ih, &seed.LocalImage{Record: rec})
		}
		if r.IntN(2) == 0 {
			continue
		}
		want := list(&Updater{deps: deps})
		for name, u := range map[string]*Updater{"cached": cached, "followed": followed} {
			if got := list(u); !slices.Equal(got, want) {
				t.Fatalf("step %d, %s: got %v, want %v", step, name, got, want)
			}
		}
	}
}
