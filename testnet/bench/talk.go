package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

const strangersTexts = 10_000

// talkRows returns the benchmark rows for listing a repository's discussions on a node flooded with posts by untrusted
// authors.
func talkRows() []plannedRow {
	row := func(name, what, unit string, digits int) plannedRow {
		name = "talk/" + name
		return plannedRow{
			name: name, what: what, unit: unit, digits: digits, ours: name + "/ours", who: "without any",
			peer: name + "/beside", aim: &aim{ratio: true, bound: 1.1},
		}
	}
	return []plannedRow{
		row("page", "the threads of a repository with 10,000 strangers' texts", elapsed, 2),
		row("bytes", "the same, texts fetched", "bytes", 0),
	}
}

func (r *rig) talk(ctx context.Context, s series) error {
	author, err := r.startNode(ctx, "talk-author")
	if err != nil {
		return err
	}
	defer author.remove()
	status, err := author.Status(ctx)
	if err = errors.Join(err, r.publishTiny(ctx, author, 2)); err != nil {
		return err
	}
	ours, beside := status.Author+"/app0", status.Author+"/app1"
	if err := r.flood(ctx, "talk-reader", ours); err != nil {
		return err
	}
	for i := range 20 {
		if _, err := author.Say(ctx, api.SayRequest{Repo: []string{ours, beside}[i%2], Text: fmt.Sprint("A note about the image, number ", i/2)}); err != nil {
			return err
		}
	}
	reader, err := r.startNode(ctx, "talk-reader", "--bootstrap", author.addresses.Peer[0])
	if err != nil {
		return err
	}
	defer reader.remove()
	page := func(repo string) func() error {
		return func() error {
			list, err := reader.Threads(ctx, api.TalkRequest{Repo: repo})
			if err == nil && (len(list.Threads) != 10 || list.Threads[9].Texts[0].Text == "") {
				err = fmt.Errorf("the page has %d threads", len(list.Threads))
			}
			return err
		}
	}
	var before int64
	for of, repo := range map[string]string{"ours": ours, "beside": beside} {
		err := until(ctx, func() bool { return page(repo)() == nil })
		size, serr := bytesBelow(filepath.Join(reader.home, "data", "talk"))
		if err = errors.Join(err, serr); err != nil {
			return err
		}
		s.add("talk/bytes/"+of, float64(size-before))
		before = size
	}
	return timeAlternately(s, "talk/page", page(ours), page(beside))
}

// flood fills the data directory of a stopped node with the logs of untrusted authors, each with one spam post about
// repo.
func (r *rig) flood(ctx context.Context, name, repo string) error {
	first, err := r.startNode(ctx, name)
	if err != nil {
		return err
	}
	first.stop()
	n, err := node.OpenOffline(node.Config{Home: filepath.Join(first.home, "data"), Network: r.network}, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	var g errgroup.Group
	g.SetLimit(32)
	for range r.scaled(strangersTexts) {
		g.Go(func() error {
			m, err := testnet.MakeUp(ctx, n.Primary())
			if err != nil {
				return err
			}
			return m.Talks(ctx, ledger.Talk{Repo: repo}, ledger.TalkText{By: m.ID, Repo: repo, Text: "buy now"}.Encode())
		})
	}
	return errors.Join(g.Wait(), n.Close())
}
