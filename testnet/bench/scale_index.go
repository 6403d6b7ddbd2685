package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/netns"
)

const largeNetworkAuthors = 10_000

// largeNetworkLink connects each node to the simulated internet. A round trip between two nodes takes 40 ms.
var largeNetworkLink = netns.Link{Delay: 10 * time.Millisecond}

// indexQueries are the searches that are timed on the index node. The last two match every release.
var indexQueries = []string{stranger(1).project(), "nginx", "postgres backup", "post", "promethues", "image", ""}

func indexNodeRows() []plannedRow {
	row := func(name, what, unit string, a *aim) plannedRow {
		name = "scale/index/" + name
		return plannedRow{name: name, what: what, unit: unit, ours: name, aim: a, digits: 1}
	}
	return []plannedRow{
		row("search", fmt.Sprintf("search on an index node with 1 million releases, slowest of %d queries", len(indexQueries)),
			elapsed, &aim{bound: 200}),
		row("first-search", "the same, first after a start", elapsed, nil),
		row("start", "the same node, start", seconds, nil),
		row("disk", "the same node, disk", memory, nil),
	}
}

// A largeNetwork is a simulated internet in which one index node has the logs of many strangers.
type largeNetwork struct {
	r          *rig
	lab        *netns.Lab
	authors    int
	indexPlace *netns.Place
}

// largeNetwork measures an index node, and a newcomer that joins through it.
func (r *rig) largeNetwork(ctx context.Context, plan []plannedRow, s series) (err error) {
	w := &largeNetwork{r: r, authors: int(max(r.scaled(largeNetworkAuthors), 2))}
	if w.lab, err = netns.New(); err != nil {
		return fmt.Errorf("making a network: %w; choose rows with -run", err)
	}
	defer func() { err = errors.Join(err, w.lab.Close()) }()
	if w.indexPlace, err = w.lab.Public(largeNetworkLink); err != nil {
		return err
	}
	home, err := w.prepareIndexNode(ctx)
	if err != nil {
		return fmt.Errorf("preparing the index node: %w", err)
	}
	began := time.Now()
	n, err := w.startIndexNode(ctx, home)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.stopNode(n)) }()
	s.add("scale/index/start", time.Since(began).Seconds())
	size, err := diskUsage(home)
	if err != nil {
		return err
	}
	s.add("scale/index/disk", float64(size)/1e6)
	if err := w.searchIndexNode(ctx, n, s); err != nil {
		return n.failure(err)
	}
	if !needs(plan, "scale/newcomer") {
		return nil
	}
	return w.newcomer(ctx, s)
}

// prepareIndexNode returns the cached home of a stopped node that has indexed all logs. It resumes interrupted work.
func (w *largeNetwork) prepareIndexNode(ctx context.Context) (home string, err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	home = filepath.Join(cache, "dockchain-bench", strangersNetwork, strconv.Itoa(w.authors))
	releases := w.authors * strangerReleases
	w.r.logf("preparing %d releases in %s, which is slow the first time", releases, home)
	if err := createStrangersDB(ctx, filepath.Join(home, "data", "db"), w.authors); err != nil {
		return "", err
	}
	n, err := w.startIndexNode(ctx, home)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, w.r.stopNode(n)) }()
	for {
		switch status, err := n.Status(ctx); {
		case err != nil:
			return "", n.failure(err)
		case status.Releases == releases:
			return home, awaitQuiet(ctx, n.process) // Bleve goes on merging segments
		case status.Authors < w.authors || status.Releases > releases:
			return "", fmt.Errorf("%s has %d logs and %d releases: delete it", home, status.Authors, status.Releases)
		}
		retry.Sleep(ctx, 5*time.Second)
	}
}

// awaitQuiet waits until p uses less than 3 % of a core.
func awaitQuiet(ctx context.Context, p *process) error {
	const interval, share = 5 * time.Second, 0.03
	before, err := p.cpu()
	for err == nil && retry.Sleep(ctx, interval) {
		var now float64
		if now, err = p.cpu(); now-before < share*interval.Seconds() {
			break
		}
		before = now
	}
	return errors.Join(err, ctx.Err())
}

func (w *largeNetwork) startIndexNode(ctx context.Context, home string) (*nodeProcess, error) {
	return w.r.runIsolated(ctx, w.indexPlace, home, "--network", strangersNetwork, "--full-index", "--reach", "public")
}

// searchIndexNode records the slowest query of each round. Results are grouped, as in the table and on the page.
func (w *largeNetwork) searchIndexNode(ctx context.Context, n *nodeProcess, s series) error {
	byQuery, name := series{}, "scale/index/first-search"
	for range w.r.rounds + 1 {
		slowest := 0.0
		for _, query := range indexQueries {
			began := time.Now()
			found, _, err := n.Search(ctx, api.SearchRequest{Query: query, Group: true})
			if err != nil {
				return err
			}
			if len(found) == 0 {
				return fmt.Errorf("nothing matches %q", query)
			}
			took := milliseconds(time.Since(began))
			byQuery.add(query, took)
			slowest = max(slowest, took)
		}
		s.add(name, slowest)
		name = "scale/index/search"
	}
	for _, query := range indexQueries {
		w.r.logf("search for %q: %.0f ms", query, byQuery[query])
	}
	return nil
}
