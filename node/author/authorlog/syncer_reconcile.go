package authorlog

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// compareTimeout limits comparing all logs with one peer and fetching the entries that this node lacks.
	compareTimeout = 10 * time.Minute
	// maxFailures is how many log fetches from a peer may fail in a row before the sync with that peer is abandoned.
	maxFailures = 8
	// maxFrozenCompared limits the logs, frozen earlier, whose notices one comparison covers. The choice is random, so
	// that it does not reveal whom the user trusts.
	maxFrozenCompared = 8
	// MultiPartSize is the byte limit of a request for entries of several logs.
	MultiPartSize = 256 << 10
)

// UpdateHeads updates the advertised heads of the logs that entries were added to.
func (syncer *Syncer) UpdateHeads(entries []*ledger.Entry) error {
	var last ledger.AuthorID
	for _, e := range entries {
		if e.Author == last {
			continue
		}
		last = e.Author
		h, err := syncer.deps.Ledger.Head(last)
		if err != nil {
			return err
		}
		if err := syncer.deps.Catalog.advertiseHead(h); err != nil {
			return err
		}
	}
	return nil
}

// HandleReconcile answers one round of set reconciliation with the local log heads that differ from the peer's.
func (syncer *Syncer) HandleReconcile(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	syncer.deps.Catalog.hideConfined()
	var also []reconcile.Head
	if own, err := syncer.deps.Ledger.Head(syncer.deps.Me.ID); err == nil && syncer.deps.Catalog.isWithheld(own) && syncer.deps.Catalog.isVisibleTo(from, own) {
		also = append(also, reconcile.Head{Author: own.Author, Size: own.Size, Root: own.Root})
	}
	b, err := syncer.headsFor(from, req).RespondWith(req, also...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	return b, nil
}

// compare syncs with one peer. It fetches the logs of which the peer has a longer or different version than this node,
// and then the peer's evidence of misbehaving authors, with the restrictions of their logs.
func (syncer *Syncer) compare(ctx context.Context, from peer.ID) error {
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	end := syncer.firstSync.begin(from)
	err := syncer.compareHeads(ctx, from)
	end(err)
	if err != nil {
		return err
	}
	fresh, old, err := syncer.deps.Forks.SyncEvidence(ctx, from)
	rand.Shuffle(len(old), func(i, j int) { old[i], old[j] = old[j], old[i] })
	for _, author := range append(fresh, old[:min(len(old), maxFrozenCompared)]...) {
		syncer.Notices.AddFromPeer(ctx, author, from)
	}
	return err
}

func (syncer *Syncer) compareHeads(ctx context.Context, from peer.ID) error {
	syncer.deps.Catalog.hideConfined()
	full := syncer.deps.Quotas.isFull()
	s, err := syncer.newSession(full)
	if err != nil {
		return err
	}
	failures := 0
	syncer.deps.Transfers.Priority.Yield(ctx)
	for req, done := s.First(), false; !done; {
		answer, err := syncer.deps.Net.Request(ctx, from, peers.OpReconcile, req)
		if err != nil {
			return fmt.Errorf("comparing logs: %w", err)
		}
		var theirs []reconcile.Head
		req, theirs, done, err = s.Next(answer)
		if errors.Is(err, reconcile.ErrBadAnswer) {
			syncer.deps.Peers.Penalize(from, reputation.BrokenPromise)
		}
		if err != nil && len(theirs) == 0 {
			return fmt.Errorf("comparing logs: %w", err)
		}
		if err := syncer.syncHeads(ctx, from, theirs, &failures); err != nil {
			return fmt.Errorf("comparing logs: %w", err)
		}
		if err != nil {
			return fmt.Errorf("comparing logs: %w", err)
		}
		if !done && !full && syncer.deps.Quotas.isFull() {
			return syncer.compareHeads(ctx, from) // without listing the remaining strangers
		}
	}
	return nil
}

// prefetchedPart is a part of a log that arrived in a batched response, or by gossip.
type prefetchedPart struct {
	from    uint64 // index of the first requested entry
	part    reconcile.Part
	relayed bool    // see LogFetch.relayed
	file    logFile // see LogFetch.file
}

// syncHeads fetches the logs for which a peer has newer or different heads, many logs per request. *failures counts
// consecutive failed fetches across calls; syncHeads gives up when it reaches maxFailures.
func (syncer *Syncer) syncHeads(ctx context.Context, from peer.ID, rest []reconcile.Head, failures *int) (err error) {
	// Without a shuffle, all nodes would fill their budgets with the same logs.
	rand.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	var heads []reconcile.Head
	for {
		if heads, rest, err = syncer.admitBatch(ctx, from, heads, rest); err != nil || len(heads) == 0 {
			return err
		}
		q := reconcile.Pull{MaxBytes: MultiPartSize}
		for _, h := range heads {
			mine, _ := syncer.deps.Catalog.headOf(h.Author)
			q.Wants = append(q.Wants, reconcile.Want{Author: h.Author, From: mine.Size})
		}
		parts, err := syncer.RequestParts(ctx, from, q)
		if err != nil {
			return err
		}
		for i, part := range parts {
			syncer.deps.Transfers.Priority.Yield(ctx)
			author := q.Wants[i].Author
			err := syncer.catchUp(ctx, author, from, &prefetchedPart{from: q.Wants[i].From, part: part})
			if err == nil {
				*failures = 0
				continue
			}
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if wasCompared(err) {
				syncer.compared.add(heads[i])
				continue
			}
			syncer.log.Debug("not caught up", "peer", from, "author", author, "err", err)
			if errors.Is(err, api.ErrOverQuota) || errors.Is(err, api.ErrNotMember) {
				continue // not the peer's fault
			}
			syncer.resumeLater(author, from)
			if *failures++; *failures == maxFailures {
				return fmt.Errorf("%d logs in a row could not be fetched: %w", *failures, err)
			}
		}
		heads = heads[len(parts):]
	}
}

// admitBatch moves the heads whose logs may be downloaded from rest to batch, until batch fills a request.
func (syncer *Syncer) admitBatch(
	ctx context.Context, from peer.ID, batch, rest []reconcile.Head,
) (_, _ []reconcile.Head, err error) {
	skip, failures := syncer.unwanted(), 0
	batch = slices.DeleteFunc(batch, skip)
	for ; len(rest) > 0 && len(batch) < reconcile.MaxWants; rest = rest[1:] {
		h := rest[0]
		if syncer.Deferred.Has(h.Author) {
			syncer.Deferred.record(from, h)
			continue
		}
		if skip(h) || !syncer.needsSync(h) || syncer.resumeLater(h.Author, from) { // that takes a job of its own
			continue
		}
		switch err := syncer.admitLog(ctx, h.Author, from); {
		case err == nil:
			batch = append(batch, h)
		case !errors.Is(err, api.ErrOverQuota):
			if failures++; failures == maxFailures { // a single one may be a log that the peer has just evicted
				return nil, nil, err
			}
		}
	}
	return batch, rest, nil
}

// admitLog returns an error if author's log is new and should not be downloaded from a peer. If a refusal is likely, it
// requests only the log's first entry and head to decide.
func (syncer *Syncer) admitLog(ctx context.Context, author ledger.AuthorID, from peer.ID) error {
	q := syncer.deps.Quotas
	if _, known := syncer.deps.Catalog.headOf(author); known {
		return nil
	}
	if err := q.AdmitLog(author, from); err != nil {
		return err
	}
	if q.State.isRequested(author) || (!q.Partial() && q.RefusalReason(author) == nil) {
		return nil
	}
	head, err := (&LogFetch{Syncer: syncer, Author: author, From: from}).requestHead(ctx)
	if err != nil {
		return err
	}
	if err = q.Screen(ctx, head); !errors.Is(err, api.ErrOverQuota) && api.IsForgery(err) {
		syncer.deps.Peers.Penalize(from, reputation.BadSignature)
	}
	return err
}

// needsSync reports whether a peer's head h is ahead of the local log or conflicts with it.
func (syncer *Syncer) needsSync(h reconcile.Head) bool {
	mine, known := syncer.deps.Catalog.headOf(h.Author)
	switch {
	case syncer.deps.Quotas.State.CachedRefusal(h.Author) != nil:
		return false
	case !known:
		return true
	case (h.Size == mine.Size && h.Root == mine.Root) || syncer.compared.has(h):
		return false
	case h.Size > mine.Size:
		return true
	}
	root, err := syncer.deps.Ledger.RootAt(h.Author, h.Size)
	return err == nil && root != h.Root
}

// wasCompared reports whether err means that a peer's conflicting log was read and rejected.
func wasCompared(err error) bool {
	return errors.Is(err, ledger.ErrFork) || errors.Is(err, ledger.ErrFrozen) || errors.Is(err, ledger.ErrSuperseded)
}
