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
	// sharesOfEach is the number of shared upstream images in each author's log.
	sharesOfEach = 10
	// searches is the number of searches that are timed once the index is complete.
	searches = 20
)

// knownRows returns the benchmark rows that compare indexing and searching shared upstream images with the same number
// of releases.
func knownRows() []plannedRow {
	row := func(name, what, unit string, digits int) plannedRow {
		return plannedRow{
			name: "known/" + name, what: what, unit: unit, ours: "known/shares/" + name, digits: digits,
			who: "releases", peer: "known/releases/" + name, aim: &aim{ratio: true, bound: 1.1},
		}
	}
	return []plannedRow{
		row("found", fmt.Sprintf("start with -entries shared images, %d by each author, and no index, until search finds all", sharesOfEach), seconds, 1),
		row("search", "search among -entries shared images that all match", elapsed, 1),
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
	if err := r.prefill(ctx, home, what); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(home)) }()
	for round := range r.rounds + 1 { // round 0 does one-time setup and is not recorded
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

// runShares fills the node database at dir with the given number of share entries, each for a different tag, as if
// they had been synced from peers.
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
