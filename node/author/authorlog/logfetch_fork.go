package authorlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/api"
)

// maxForkBytes limits by how much a conflicting log may exceed the stored one, since it is compared in memory.
const maxForkBytes = 64 << 20

// errForkTooLarge means that a conflicting log exceeds maxForkBytes.
var errForkTooLarge = errors.New("the conflicting log is too large to compare with the local one")

// needsFullCompare reports whether err, from appending a peer's entries, suggests that the peer has a different
// history of the log. Its whole log must then be downloaded and compared. entries is the number of entries that the
// peer sent.
func needsFullCompare(err error, entries int) bool {
	return errors.Is(err, ledger.ErrBadRange) || errors.Is(err, ledger.ErrFork) || (errors.Is(err, ledger.ErrFrozen) && entries > 0) ||
		(entries == 0 && errors.Is(err, ledger.ErrBadSignature))
}

// compareFork downloads the peer's conflicting version of a log and lets the ledger decide which history is valid. If
// neither wins, it publishes evidence of the fork and of where the histories diverge. If the log is too large, it
// calls fallback and joins the result with why, the error that revealed the conflict.
func (p *LogFetch) compareFork(ctx context.Context, why error, fallback func() error) error {
	leaves, checkpoint, err := p.readAll(ctx)
	if errors.Is(err, errForkTooLarge) {
		return errors.Join(why, fallback())
	}
	if err != nil {
		return err
	}
	if err := p.Syncer.deps.Catalog.Members().CheckAppend(p.Author, 0, leaves); err != nil {
		return err
	}
	if p.Head.Size == 0 { // only the evidence is stored
		if err := p.Syncer.deps.Quotas.EnsureSpace(ctx, p.Author, leaves[0], len(leaves), SizeOf(leaves)); err != nil {
			return err
		}
	}
	if err := p.Syncer.deps.Ledger.Unstage(ctx, p.Author); err != nil {
		return err
	}
	_, err = p.Syncer.deps.Ledger.Extend(ctx, p.Author, 0, leaves, checkpoint)
	switch {
	case err == nil, errors.Is(err, ledger.ErrShrunk):
		return nil
	case errors.Is(err, ledger.ErrFork):
		p.Syncer.deps.Forks.Convict(ctx, p.Author, func() (*evidence.Proof, error) {
			return evidence.FromRange(ctx, p.Syncer.deps.Ledger, p.Author, 0, leaves, checkpoint)
		})
		fallthrough
	case errors.Is(err, ledger.ErrFrozen):
		p.Syncer.Notices.AddHistory(ctx, p.Author, leaves, checkpoint)
	default:
		p.assignBlame(ctx, err)
	}
	return err
}

// readAll reads the log of the peer from its beginning.
func (p *LogFetch) readAll(ctx context.Context) (leaves [][]byte, checkpoint []byte, err error) {
	stored, _ := p.Syncer.deps.Quotas.UsageOf(ctx, p.Author) // after an error, the limit is lowest
	size, total := int64(0), uint64(0)
	for {
		part, err := p.RequestPart(ctx, uint64(len(leaves)), total, reconcile.MaxPull)
		if err != nil {
			return nil, nil, err
		}
		if total == 0 {
			total, checkpoint = part.Size, part.Checkpoint
		}
		if part.Size == 0 {
			return nil, nil, fmt.Errorf("%w: the peer has no such log", api.ErrNotFound)
		}
		if part.Size != total || len(part.Leaves) == 0 {
			return nil, nil, p.blamePeer(total)
		}
		leaves = append(leaves, part.Leaves...)
		size += int64(SizeOf(part.Leaves))
		if size > stored.Bytes+maxForkBytes {
			return nil, nil, errForkTooLarge
		}
		if uint64(len(leaves)) >= total {
			return leaves, checkpoint, nil
		}
	}
}
