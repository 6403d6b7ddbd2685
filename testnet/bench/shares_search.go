package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// sharesOfEach are in the log of each author who shares images of other registries.
	sharesOfEach = 10
	// searches are made of a node that has all.
	searches = 20
)

// knownRows are of a node that knows many shared images of other registries, beside one that
// knows as many releases.
func knownRows() []plannedRow {
	row := func(name, what, unit string, digits int) plannedRow {
		return plannedRow{
			name: "known/" + name, what: what, unit: unit, ours: "known/shares/" + name, digits: digits,
			who: "releases", peer: "known/releases/" + name, aim: &aim{ratio: true, bound: 1.1},
		}
	}
	return []plannedRow{
		row("found", fmt.Sprintf("start with -entries shared images, %d by each author, and no index, until search finds all", sharesOfEach), seconds, 1),
		row("search", "search among -entries shared images that all fit", elapsed, 1),
	}
}

func (r *rig) known(ctx context.Context, s series) error {
	for _, what := range []string{"shares", "releases"} {
		if err := r.knownAs(ctx, s, what); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) knownAs(ctx context.Context, s series, what string) (err error) {
	name := "known-" + what
	home := filepath.Join(r.dir, name)
	if err := r.know(ctx, home, what); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(home)) }()
	for round := range r.rounds + 1 { // the first also makes what every other start finds
		if err := os.RemoveAll(filepath.Join(home, "data", "index")); err != nil {
			return err
		}
		began := time.Now()
		n, err := r.startNode(ctx, name)
		if err != nil {
			return err
		}
		search := func() (int, error) {
			_, total, err := n.Search(ctx, api.SearchRequest{Query: "app"})
			return total, err
		}
		if err := await(ctx, n.process, func() (bool, error) {
			total, err := search()
			return total >= r.entries, err
		}); err != nil {
			return n.failure(err)
		}
		found := time.Since(began)
		began = time.Now()
		for range searches {
			if _, err := search(); err != nil {
				return n.failure(err)
			}
		}
		took := milliseconds(time.Since(began)) / searches
		r.logf("%d %s: all found after %.1f s, a search takes %.1f ms", r.entries, what, found.Seconds(), took)
		if round > 0 {
			s.add("known/"+what+"/found", found.Seconds())
			s.add("known/"+what+"/search", took)
		}
		if err := r.stopNode(n); err != nil {
			return err
		}
	}
	return nil
}

// runShares writes so many shares into the database of a node, each of another tag, as if their
// logs had come from others.
func runShares(network, dir, entries string) error {
	return writeLogs(network, dir, entries, sharesOfEach, func(ctx context.Context, l *ledger.Ledger, a signer, k int) error {
		share := ledger.Share{Registry: "docker.io", Release: ledgertest.Release("library/app", fmt.Sprintf("1.%d", k), k)}
		share.Created = time.Date(2026, 12, 1+k%28, 0, 0, 0, 0, time.UTC)
		said, err := share.Attest()
		if err != nil {
			return err
		}
		_, err = l.Append(ctx, a.id, []ledger.Key{a.key}, said)
		return err
	})
}
