package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/store"
)

// releasesOfEach is the number of releases in each generated author's log.
const releasesOfEach = 100

// startRows returns the benchmark rows for starting a node that has many releases but no search index, as after an
// upgrade or corruption.
func startRows() []plannedRow {
	const what = "start with -entries releases and no index"
	return []plannedRow{
		{name: "start/no-index/doors", what: what + ", until the node listens", unit: seconds, ours: "start/doors", aim: &aim{bound: 2}, digits: 2},
		{name: "start/no-index/found", what: what + ", until search finds all", unit: seconds, ours: "start/found", digits: 1},
	}
}

func (r *rig) starts(ctx context.Context, s series) error {
	const name = "start"
	home := filepath.Join(r.dir, name)
	data := filepath.Join(home, "data")
	if err := r.prefillReleases(ctx, home); err != nil {
		return err
	}
	for round := range r.rounds + 1 { // round 0 does one-time setup and is not recorded
		if err := os.RemoveAll(filepath.Join(data, "index")); err != nil {
			return err
		}
		began := time.Now()
		n, err := r.startNode(ctx, name)
		if err != nil {
			return err
		}
		doors := time.Since(began)
		err = await(ctx, n.process, func() (bool, error) {
			st, err := n.Status(ctx)
			return st.Releases >= r.entries, err
		})
		if err != nil {
			return n.failure(err)
		}
		found := time.Since(began)
		r.logf("start without an index: ready %.2f s, all found %.1f s", doors.Seconds(), found.Seconds())
		if round > 0 {
			s.add("start/doors", doors.Seconds())
			s.add("start/found", found.Seconds())
		}
		if err := r.stopNode(n); err != nil {
			return err
		}
	}
	return os.RemoveAll(home)
}

// prefillReleases creates a node's data directory below home, prefilled with -entries releases.
func (r *rig) prefillReleases(ctx context.Context, home string) error {
	return r.prefill(ctx, home, "releases")
}

// prefill creates a node's data directory below home, with as many log entries as the -entries flag sets. The argument
// what selects their kind: "releases" or "shares".
func (r *rig) prefill(ctx context.Context, home, what string) error {
	data := filepath.Join(home, "data")
	if err := os.MkdirAll(data, 0o700); err != nil {
		return err
	}
	p, err := startProcess(ctx, filepath.Join(home, "log-of-stock"), os.Environ(), r.self, childRole, what, r.network,
		filepath.Join(data, "db"), strconv.Itoa(r.entries))
	if err != nil {
		return err
	}
	if err := p.wait(ctx); err != nil {
		p.stop()
		return err
	}
	r.logf("%d %s are known", r.entries, what)
	return nil
}

// runReleases fills the node database at dir with the given number of releases, as if they had been synced from peers.
func runReleases(network, dir, entries string) error {
	return writeLogs(network, dir, entries, releasesOfEach, func(ctx context.Context, l *ledger.Ledger, a signer, k int) error {
		_, err := ledgertest.AppendRelease(ctx, l, a.id, a.key, ledgertest.Release("app", fmt.Sprintf("1.%d", k), k))
		return err
	})
}

// writeLogs creates author logs in the database at dir, with ofEach entries per author. It calls say to append each
// entry, with a unique number k.
func writeLogs(network, dir, entries string, ofEach int, say func(ctx context.Context, l *ledger.Ledger, a signer, k int) error) (err error) {
	n, err := strconv.Atoi(entries)
	if err != nil {
		return err
	}
	st, err := store.OpenSmall(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	ctx := context.Background()
	l := ledger.New(st.Ledgers(), network)
	authors, err := incept(ctx, l, (n+ofEach-1)/ofEach)
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxConcurrency)
	for i, a := range authors {
		g.Go(func() error {
			for k := i * ofEach; k < min(n, (i+1)*ofEach); k++ {
				if err := say(ctx, l, a, k); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return g.Wait()
}
