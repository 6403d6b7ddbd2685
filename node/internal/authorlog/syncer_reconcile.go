package authorlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// compareTimeout limits comparing all logs with one peer and fetching the entries that this node lacks.
	compareTimeout = 10 * time.Minute
	// maxFailures is how many log fetches from a peer may fail in a row before the sync with that peer is abandoned.
	maxFailures = 8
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
	var also []reconcile.Head
	if own, err := syncer.deps.Ledger.Head(syncer.deps.Me.ID); err == nil && syncer.deps.Catalog.isWithheld(own) && syncer.deps.Catalog.isVisibleTo(from, own) {
		also = append(also, reconcile.Head{Author: own.Author, Size: own.Size, Root: own.Root})
	}
	b, err := syncer.deps.Catalog.Heads.RespondWith(req, also...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	return b, nil
}

// compare syncs with one peer. It fetches the logs of which the peer has a longer or different version than this node,
// and then the peer's evidence of misbehaving authors.
func (syncer *Syncer) compare(ctx context.Context, from peer.ID) error {
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	if err := syncer.compareHeads(ctx, from); err != nil {
		return err
	}
	return syncer.deps.Forks.SyncEvidence(ctx, from)
}

func (syncer *Syncer) compareHeads(ctx context.Context, from peer.ID) error {
	s := reconcile.New(syncer.deps.Catalog.Heads)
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
	}
	return nil
}

// prefetchedPart is a part of a log that arrived in a batched response.
type prefetchedPart struct {
	from uint64 // index of the first requested entry
	part reconcile.Part
}

// syncHeads fetches the logs for which a peer has newer or different heads, many logs per request. *failures counts
// consecutive failed fetches across calls; syncHeads gives up when it reaches maxFailures.
func (syncer *Syncer) syncHeads(ctx context.Context, from peer.ID, heads []reconcile.Head, failures *int) error {
	heads = slices.DeleteFunc(slices.Clone(heads), func(h reconcile.Head) bool { return !syncer.needsSync(h) })
	// Partly fetched logs resume in their own jobs.
	heads = slices.DeleteFunc(heads, func(h reconcile.Head) bool { return syncer.resumeLater(h.Author, from) })
	heads = slices.DeleteFunc(heads, func(h reconcile.Head) bool { return syncer.admitLog(h, from) != nil })
	for len(heads) > 0 {
		q := reconcile.Pull{MaxBytes: MultiPartSize}
		for _, h := range heads[:min(len(heads), reconcile.MaxWants)] {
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
			err := syncer.catchUp(ctx, author, from, &prefetchedPart{q.Wants[i].From, part})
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
			if errors.Is(err, errdefs.ErrOverQuota) || errors.Is(err, errdefs.ErrNotMember) {
				continue // not the peer's fault
			}
			syncer.resumeLater(author, from)
			if *failures++; *failures == maxFailures {
				return fmt.Errorf("%d logs in a row could not be fetched: %w", *failures, err)
			}
		}
		heads = heads[len(parts):]
	}
	return nil
}

// admitLog returns an error if the quota for new logs forbids downloading the log with head h from the given peer. A
// log that is already stored always passes.
func (syncer *Syncer) admitLog(h reconcile.Head, from peer.ID) error {
	if _, known := syncer.deps.Catalog.headOf(h.Author); known {
		return nil
	}
	return syncer.deps.Quotas.AdmitLog(h.Author, from)
}

// needsSync reports whether a peer's head h is ahead of the local log or conflicts with it.
func (syncer *Syncer) needsSync(h reconcile.Head) bool {
	mine, known := syncer.deps.Catalog.headOf(h.Author)
	switch {
	case syncer.deps.Quotas.State.CachedRefusal(h.Author) != nil:
		return false
	case !known:
		return true
	case h.Size == mine.Size && h.Root == mine.Root || syncer.compared.has(h):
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
