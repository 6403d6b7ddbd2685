package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

const (
	newcomerWindow = 10 * time.Minute
	// newcomerBudget is the default of --log-budget. The flag is set only if -scale divides it.
	newcomerBudget = 256_000_000
	// remoteSearchAttempts is how often a search is tried if no index node answers in time. All attempts count.
	remoteSearchAttempts = 5
)

func newcomerRows() []plannedRow {
	row := func(name, what, unit string, a *aim) plannedRow {
		name = "scale/newcomer/" + name
		return plannedRow{name: name, what: what, unit: unit, ours: name, aim: a}
	}
	return []plannedRow{
		row("received", "a newcomer in a network of 1 million releases, received in ten minutes", memory, &aim{bound: 300}),
		row("disk", "the same, peak size of the data directory", memory, &aim{bound: 300}),
		row("written", "the same, written to disk", memory, nil),
		row("cpu", "the same, CPU time", seconds, nil),
		row("kept", "the same, releases kept", "releases", nil),
		row("search", "the same, search finds a left-out repository through an index node", elapsed, &aim{bound: 2000}),
	}
}

// newcomer measures a node with a new data directory that joins from behind NAT.
func (w *largeNetwork) newcomer(ctx context.Context, s series) error {
	place, err := w.lab.Home(netns.Cone, largeNetworkLink)
	if err != nil {
		return err
	}
	args := []string{"--network", strangersNetwork, "--bootstrap", w.indexPlace.Addr.String()}
	if w.r.scale > 1 {
		args = append(args, "--log-budget", fmt.Sprint(w.r.scaled(newcomerBudget), "B"))
	}
	before := w.indexPlace.Sent() // it has no other peer
	n, err := w.r.runIsolated(ctx, place, filepath.Join(w.r.dir, "newcomer"), args...)
	if err != nil {
		return err
	}
	defer n.remove()
	if err := w.watchJoin(ctx, n, s); err != nil {
		return n.failure(err)
	}
	s.add("scale/newcomer/received", float64(w.indexPlace.Sent()-before)/1e6)
	if err := w.searchLeftOut(ctx, n, s); err != nil {
		return n.failure(err)
	}
	return nil
}

// watchJoin records what n uses during newcomerWindow. If n is still filling its budget then, watchJoin waits for the
// end, so that a slow machine does not get better figures.
func (w *largeNetwork) watchJoin(ctx context.Context, n *nodeProcess, s series) error {
	const step = 30 * time.Second
	end := time.Now().Add(time.Duration(w.r.scaled(int64(newcomerWindow))))
	var peak int64
	kept := 0
	for growing := true; growing || time.Now().Before(end); {
		size, err := peakDiskUsage(ctx, n.home, step)
		if err != nil {
			return err
		}
		status, err := n.Status(ctx)
		if err != nil {
			return err
		}
		growing, kept, peak = status.Releases > kept, status.Releases, max(peak, size)
		w.r.logf("newcomer: %d releases, %d MB on disk, %d MB received", kept, size/1e6, w.indexPlace.Sent()/1e6)
	}
	if kept == 0 {
		return errors.New("the newcomer got no releases")
	}
	written, writtenErr := n.written()
	busy, cpuErr := n.cpu()
	s.add("scale/newcomer/disk", float64(peak)/1e6)
	s.add("scale/newcomer/kept", float64(kept))
	s.add("scale/newcomer/written", float64(written)/1e6)
	s.add("scale/newcomer/cpu", busy)
	return errors.Join(writtenErr, cpuErr)
}

// peakDiskUsage samples the disk usage of dir every second for the given time, and returns the maximum.
func peakDiskUsage(ctx context.Context, dir string, during time.Duration) (peak int64, _ error) {
	for end := time.Now().Add(during); time.Now().Before(end) && ctx.Err() == nil; {
		retry.Sleep(ctx, time.Second)
		size, err := diskUsage(dir)
		if err != nil {
			return 0, err
		}
		peak = max(peak, size)
	}
	return peak, ctx.Err()
}

// searchLeftOut times searches for repositories that n cannot find by itself, a different one in each round.
func (w *largeNetwork) searchLeftOut(ctx context.Context, n *nodeProcess, s series) error {
	const name = "scale/newcomer/search"
	for i := 0; len(s[name]) < w.r.rounds; i++ {
		if i == w.authors {
			return fmt.Errorf("the newcomer left out fewer than %d logs", w.r.rounds)
		}
		req := api.SearchRequest{Query: stranger(i).project(), Group: true}
		began := time.Now()
		found, err := findsRepository(ctx, n, req)
		if err != nil {
			return err
		}
		if found {
			continue
		}
		req.Remote = true
		for attempt := 0; !found; attempt++ {
			if attempt == remoteSearchAttempts {
				return fmt.Errorf("the newcomer does not find %s through the index node", req.Query)
			}
			if found, err = findsRepository(ctx, n, req); err != nil {
				return err
			}
		}
		s.add(name, milliseconds(time.Since(began)))
		retry.Sleep(ctx, time.Second) // the index node limits the rate of queries
	}
	return nil
}

// findsRepository reports whether the first page of results has a repository named req.Query.
func findsRepository(ctx context.Context, n *nodeProcess, req api.SearchRequest) (bool, error) {
	results, _, err := n.Search(ctx, req)
	return slices.ContainsFunc(results, func(f api.Found) bool { return strings.Contains(f.Ref, "/"+req.Query+":") }), err
}
