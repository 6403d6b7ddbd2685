package main

import (
	"context"
	"fmt"
)

// Names of the ledger benchmarks, each of which runs in its own process.
const (
	loadAppend1    = "append-1"
	loadAppend1000 = "append-1000"
	loadCosign     = "cosign"
	loadReplay     = "replay"
	loadCatchUp    = "catch-up"
	loadFork       = "fork"
	loadLogs       = "logs"
	loadMonth      = "month"
	loadProofs     = "proofs"
	loadJournal    = "journal"

	loadJournalCosign = "journal-cosign"
)

// minEntries is the smallest value of -entries for which the log workloads are meaningful.
const minEntries = 1000

// load runs the named workload with its data in dir. The workloads that read logs use entries as their size.
func load(ctx context.Context, name, dir string, entries int) (series, error) {
	switch name {
	case loadAppend1:
		return appendTo(ctx, dir, 1)
	case loadAppend1000:
		return appendTo(ctx, dir, 1000)
	case loadCosign:
		return cosign(ctx, dir)
	case loadReplay:
		return replay(ctx, entries)
	case loadCatchUp:
		return catchUp(ctx, dir, entries)
	case loadFork:
		return forks(ctx, dir)
	case loadLogs:
		return holdLogs(ctx, dir)
	case loadMonth:
		return month(ctx, dir)
	case loadProofs:
		return proofs(ctx)
	case loadJournal:
		return measureJournal(ctx, dir, entries)
	case loadJournalCosign:
		return cosignJournal(ctx, dir)
	}
	return nil, fmt.Errorf("no workload %s", name)
}
