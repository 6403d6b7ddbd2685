package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/store"
)

const (
	// appendWriters is the number of goroutines that append concurrently, each one entry at a time.
	appendWriters = 1024
	// appendWarm is the warm-up time, after which appends are counted for appendDuration.
	appendWarm     = time.Second
	appendDuration = 4 * time.Second
	// benchNetwork is the network name of the logs that the benchmarks create.
	benchNetwork = "public"
	// maxConcurrency limits the concurrent calls while test logs are created.
	maxConcurrency = 256
)

// appendTo measures how many signed releases per second a node's database in dir can append durably, spread over the
// given number of logs. Each payload has about 600 bytes.
func appendTo(ctx context.Context, dir string, logs int) (_ series, err error) {
	st, err := store.OpenSmall(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	l := ledger.New(st.Ledgers(), benchNetwork)
	authors, err := incept(ctx, l, logs)
	if err != nil {
		return nil, err
	}
	releases := make([]ledger.Release, appendWriters)
	for i := range releases {
		releases[i] = ledgertest.Release("app", "1.0", i)
	}
	perSecond, err := throughput(ctx, appendWriters, appendWarm, appendDuration, func(ctx context.Context, n int64) error {
		a := authors[n%int64(len(authors))]
		_, err := ledgertest.AppendRelease(ctx, l, a.id, a.key, releases[n%appendWriters])
		return err
	})
	return series{"rate": {perSecond}}, err
}

// signer is an author id with its signing key.
type signer struct {
	id  ledger.AuthorID
	key ledger.Key
}

// incept creates the logs of n new authors in l.
func incept(ctx context.Context, l *ledger.Ledger, n int) ([]signer, error) {
	authors := make([]signer, n)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxConcurrency)
	for i := range authors {
		g.Go(func() error {
			key := ledgertest.Key(uint64(i) + 1)
			in := ledger.Inception{Network: l.Network(), Keys: []ledger.PublicKey{key.Public()}, Threshold: 1}
			id, err := l.Incept(ctx, in, key)
			authors[i] = signer{id, key}
			return err
		})
	}
	return authors, g.Wait()
}

// throughput calls do in a loop from writers goroutines. It lets them warm up for the duration warm, and returns the
// calls per second during the following duration, measured. Each call gets a distinct n.
func throughput(ctx context.Context, writers int, warm, measured time.Duration, do func(ctx context.Context, n int64) error) (float64, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next, done atomic.Int64
	var stop atomic.Bool
	var wg sync.WaitGroup
	for range writers {
		wg.Go(func() {
			for !stop.Load() && ctx.Err() == nil {
				if err := do(ctx, next.Add(1)-1); err != nil {
					cancel(err)
					return
				}
				done.Add(1)
			}
		})
	}
	retry.Sleep(ctx, warm)
	before, start := done.Load(), time.Now()
	retry.Sleep(ctx, measured)
	n, took := done.Load()-before, time.Since(start)
	stop.Store(true)
	wg.Wait()
	if err := context.Cause(ctx); err != nil {
		return 0, fmt.Errorf("writing: %w", err)
	}
	return float64(n) / took.Seconds(), nil
}

// leafSize returns the encoded size of an entry in the append benchmarks.
func leafSize() (int, error) {
	key := ledgertest.Key(1)
	release := ledgertest.Release("app", "1.0", 1)
	in := ledger.Inception{Network: benchNetwork, Keys: []ledger.PublicKey{key.Public()}, Threshold: 1}
	first, err := ledger.EncodeInception(in, key)
	if err != nil {
		return 0, err
	}
	leaf, err := ledger.Encode(ledger.Place{Author: ledger.AuthorIDOf(first), Index: 1}, &release, key)
	return len(leaf), err
}
