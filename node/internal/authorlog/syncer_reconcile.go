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
	// compareTimeout bounds the comparison with one peer and all the logs that
	// it brings.
	compareTimeout = 10 * time.Minute
	// maxFailures is how many logs in a row a peer may fail to give before the
	// comparison with it ends.
	maxFailures = 8
	// MultiPartSize is how many bytes of entries are asked for at once, of many logs.
	MultiPartSize = 256 << 10
)

// UpdateHeads brings the index of heads up to what entries were added to.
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

// HandleReconcile tells which heads here differ from the asker's.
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

// compare finds out which logs a peer has that are longer than here, or other
// than here, and catches up with them; then, which of them are frozen there.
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

// prefetchedPart is a part of a log that came with those of others.
type prefetchedPart struct {
	from uint64 // the index that it was asked for from
	part reconcile.Part
}

// syncHeads catches up with logs that a peer has more of. Many of them come in
// one answer.
func (syncer *Syncer) syncHeads(ctx context.Context, from peer.ID, heads []reconcile.Head, failures *int) error {
	heads = slices.DeleteFunc(slices.Clone(heads), func(h reconcile.Head) bool { return !syncer.needsSync(h) })
	// One that is on its way in parts goes on where it stopped.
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
				continue // no fault of the peer's, and no reason not to take the next one
			}
			syncer.resumeLater(author, from)
			if *failures++; *failures == maxFailures {
				return fmt.Errorf("%d in a row could not be had: %w", *failures, err)
			}
		}
		heads = heads[len(parts):]
	}
	return nil
}

// admitLog charges the peer for a log that is new here.
func (syncer *Syncer) admitLog(h reconcile.Head, from peer.ID) error {
	if _, known := syncer.deps.Catalog.headOf(h.Author); known {
		return nil
	}
	return syncer.deps.Quotas.AdmitLog(h.Author, from)
}

// needsSync reports whether a head that a peer told has something for us: more
// entries, or others in the same number.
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

// wasCompared says of the outcome of a catch-up that a log was read and weighed, and
// changed nothing.
func wasCompared(err error) bool {
	return errors.Is(err, ledger.ErrFork) || errors.Is(err, ledger.ErrFrozen) || errors.Is(err, ledger.ErrSuperseded)
}
