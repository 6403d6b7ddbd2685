package authorlog

import (
	"fmt"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// The store lists only the newest 1,000 releases of an image unless it is asked for one author's.
func TestRevokedTagsDoNotHideValidOne(t *testing.T) {
	t.Parallel()
	x, ctx := ofMany(t, 0), t.Context()
	me, r := x.deps.Me, ledgertest.Release("app", "1.0", 1)
	edge := r
	edge.Tag = "edge"
	drafts := []ledger.Draft{{Statement: &r, Keys: []ledger.Key{me.Key}}}
	for range maxImageReleases {
		drafts = append(drafts, ledger.Draft{Statement: &edge, Keys: []ledger.Key{me.Key}})
	}
	drafts = append(drafts, ledger.Draft{Statement: &ledger.Revoke{Repo: "app", Tag: "edge"}, Keys: []ledger.Key{me.Key}})
	_, err := x.deps.Ledger.AppendUnguarded(ctx, me.ID, drafts)
	must(t, err)
	_, err = x.IndexLog(ctx, me.ID, 0, uint64(len(drafts)+1))
	must(t, err)
	if !x.deps.Validator.MayServe(ctx, infohashOf(t, r)) {
		t.Error("the image of the valid tag is not served")
	}
}

func TestRevokedDigestDropsOnlyItsVerdicts(t *testing.T) {
	t.Parallel()
	x, ctx := ofMany(t, 3), t.Context()
	me, j := x.deps.Me, x.deps.Validator
	_, err := x.IndexLog(ctx, me.ID, 0, 4)
	must(t, err)
	served := func() (all []bool) {
		for i := range 3 {
			all = append(all, j.MayServe(ctx, infohashOf(t, ledgertest.Release("app", fmt.Sprint("1.", i), i))))
		}
		return all
	}
	revoke := func(d digest.Digest, lastValid uint64) {
		_, err := x.deps.Ledger.Append(ctx, me.ID, []ledger.Key{me.Key}, &ledger.Revoke{Digest: d, LastValid: lastValid})
		must(t, err)
		j.InvalidateImage(me.ID, d)
	}
	served()
	revoke(ledgertest.Release("app", "1.0", 0).Image.Digest, 1) // spares its release
	revoke(ledgertest.Release("app", "1.1", 1).Image.Digest, 0)
	dropped, all := j.Verdicts.TakeDropped()
	if got := fmt.Sprint(served()); got != "[true false true]" || len(dropped) != 2 || all {
		t.Errorf("served: %s, after %d verdicts were dropped (all: %t)", got, len(dropped), all)
	}
}

func TestRevokedTagDropsOnlyVerdictsOfItsRepository(t *testing.T) {
	t.Parallel()
	x, ctx := ofMany(t, 0), t.Context()
	me, j := x.deps.Me, x.deps.Validator
	add := func(s ledger.Statement) {
		_, err := x.deps.Ledger.Append(ctx, me.ID, []ledger.Key{me.Key}, s)
		must(t, err)
	}
	// The second image is in both repositories, so it stays valid until both tags are revoked.
	releases := []ledger.Release{
		ledgertest.Release("app", "1", 1), ledgertest.Release("app", "2", 2),
		ledgertest.Release("app", "2", 2), ledgertest.Release("web", "3", 3),
	}
	releases[2].Repo = "db"
	for _, r := range releases {
		add(&r)
	}
	_, err := x.IndexLog(ctx, me.ID, 0, uint64(len(releases)+1))
	must(t, err)
	served := func() (all []bool) {
		for _, r := range releases {
			all = append(all, j.MayServe(ctx, infohashOf(t, r)))
		}
		return all
	}
	served()
	for i, want := range []string{"[false true true true]", "[false true true true]", "[false false false true]"} {
		r := releases[i]
		add(&ledger.Revoke{Repo: r.Repo, Tag: r.Tag})
		j.Verdicts.InvalidateRepo(r.Repo)
		_, isCached, _ := j.Verdicts.get(infohashOf(t, releases[3]))
		if got := fmt.Sprint(served()); got != want || !isCached {
			t.Errorf("after revoking %s:%s: served %s, want %s; web is cached: %t", r.Repo, r.Tag, got, want, isCached)
		}
	}
}

func infohashOf(t *testing.T, r ledger.Release) metainfo.Infohash {
	ih, err := metainfo.ParseInfohash(r.Infohash)
	must(t, err)
	return ih
}
