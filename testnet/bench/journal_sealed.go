package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

const dayOfEntries = 100_000

// sealedRows returns the benchmark rows for replicating one day of an encrypted journal to another node.
func sealedRows() []plannedRow {
	beside := func(name, what, unit string, digits int) plannedRow {
		name = "sealed/" + name
		return plannedRow{
			name: name, what: what, unit: unit, digits: digits, ours: name + "/true", who: "plain",
			peer: name + "/false", aim: &aim{ratio: true, bound: 1.2},
		}
	}
	return []plannedRow{
		beside("cpu", "100,000 entries to a sealed copy, CPU of both nodes", seconds, 2),
		beside("bytes", "the same, disk of the copy", eventSize, 0),
		{name: "sealed/open", what: "decrypt that copy, and prove all its entries", unit: seconds, digits: 2, ours: "sealed/open", aim: &aim{bound: 2}},
	}
}

func (r *rig) sealedCopies(ctx context.Context, s series) error {
	for round := range 2 * r.rounds {
		if err := r.copyJournal(ctx, round%2 == 0, s); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) copyJournal(ctx context.Context, seals bool, s series) error {
	count := int(r.scaled(dayOfEntries))
	keeper, err := r.startNode(ctx, "keeper", "--journal-keep", "36500d")
	if err != nil {
		return err
	}
	defer keeper.remove()
	key, err := keeper.ReaderKey(ctx, api.ReaderKeyRequest{})
	if err != nil {
		return err
	}
	args := []string{"--journal-keep", "36500d", "--journal-copy", keeper.addresses.Peer[0], "--bootstrap", keeper.addresses.Peer[0]}
	if seals {
		args = append(args, "--journal-trustees", "me,"+key.Author, "--journal-need", "2")
	}
	host, author, err := r.startWithJournal(ctx, count, args)
	if err != nil {
		return err
	}
	defer host.remove()
	cpu := func() float64 {
		a, _ := host.cpu()
		b, _ := keeper.cpu()
		return a + b
	}
	before := cpu()
	if err := keeper.SetAlias(ctx, api.Alias{Name: "web", Author: author}); err != nil { // starts replication
		return err
	}
	for size := int64(0); ctx.Err() == nil; time.Sleep(200 * time.Millisecond) { // poll rarely: it costs CPU too
		if status, err := keeper.Status(ctx); err != nil {
			return err
		} else if len(status.JournalCopies) > 0 && status.JournalCopies[0].Entries >= uint64(count) {
			s.add(fmt.Sprint("sealed/cpu/", seals), cpu()-before)
			size, err = bytesBelow(filepath.Join(keeper.home, "data", "journal-copies"))
			if s.add(fmt.Sprint("sealed/bytes/", seals), float64(size)/float64(count)); err != nil || !seals {
				return err
			}
			return openDay(ctx, host, keeper, key.Author, s)
		}
	}
	return context.Cause(ctx)
}

// startWithJournal starts a node whose journal already holds count events.
func (r *rig) startWithJournal(ctx context.Context, count int, args []string) (host *nodeProcess, author string, err error) {
	if host, err = r.startNode(ctx, "host"); err != nil {
		return nil, "", err
	}
	status, err := host.Status(ctx)
	host.stop()
	j, jerr := openBenchJournal(filepath.Join(host.home, "data", "journal"))
	if err = errors.Join(err, jerr); err == nil {
		err = errors.Join(j.Append(ctx, sampleEvents(0, count, 1000)), j.Close())
	}
	if err != nil {
		return nil, "", errors.Join(err, os.RemoveAll(host.home))
	}
	host, err = r.startNode(ctx, "host", args...)
	return host, status.Author, err
}

func bytesBelow(dir string) (size int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if info, err := d.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size, err
}

func openDay(ctx context.Context, host, keeper *nodeProcess, to string, s series) error {
	since := sampleEvent(0, 1).At
	if _, err := host.Disclose(ctx, api.DiscloseRequest{Author: "me", Since: since, Until: since.Add(time.Hour), To: []string{to}}); err != nil {
		return err
	}
	return until(ctx, func() bool {
		began := time.Now()
		proof, err := keeper.ProveStretch(ctx, api.StretchRequest{Host: "web", Since: since, Until: since.Add(time.Hour)})
		if err == nil && proof.Sealed == nil {
			s.add("sealed/open", time.Since(began).Seconds())
		}
		return err == nil && proof.Sealed == nil
	})
}
