package authorlog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

// ForksDeps are the dependencies of [Forks].
type ForksDeps struct {
	Store      *store.Store
	Ledger     *ledger.Ledger
	Reputation *reputation.Book
	Net        peers.Network
	Peers      *peers.Peers
	Validator  *Validator
	Catalog    *Catalog
	Quotas     *Quotas
}

// Forks verifies and spreads proofs that a log has two histories, and freezes such logs.
type Forks struct {
	deps      ForksDeps
	log       *slog.Logger
	suspects  chan suspect  // DHT records that may reveal a fork
	relayRate *rate.Limiter // for evidence about logs that this node left out
}

// NewForks returns a Forks.
func NewForks(deps ForksDeps, log *slog.Logger) *Forks {
	return &Forks{
		deps:      deps,
		log:       log,
		suspects:  make(chan suspect, maxSuspects),
		relayRate: rate.NewLimiter(evidenceRelayRate, evidenceRelayBurst),
	}
}

// Run examines conflicting DHT records for forks until ctx is done.
func (forks *Forks) Run(ctx context.Context) { forks.convictSuspects(ctx) }

// Judgement is the result of validating a gossip message.
type Judgement int

// Reject drops the message and penalizes the sender, Ignore only drops it, and Accept forwards it.
const (
	Reject Judgement = iota
	Ignore
	Accept
)

const (
	// maxFrozenPages limits how many pages SyncEvidence requests of a peer's list of authors with proven misbehavior.
	maxFrozenPages = 64
	// A partial node forwards this much evidence per second about logs that it lacks. That is a tenth of what its peers
	// tolerate by default.
	evidenceRelayRate, evidenceRelayBurst = 0.1, 20
)

// Check verifies the log entry p against the local copy of its log, and returns it decoded. If p shows that the author
// signed two histories, Check also stops accepting entries for that log and gossips the evidence.
func (forks *Forks) Check(ctx context.Context, p *ledger.Proved) (*ledger.Entry, error) {
	entry, err := forks.deps.Ledger.Check(p)
	if errors.Is(err, ledger.ErrFork) {
		forks.Convict(ctx, p.Author(), func() (*evidence.Proof, error) { return evidence.FromProved(ctx, forks.deps.Ledger, p) })
	}
	return entry, err
}

// Convict freezes author's forked log and gossips the evidence that prove returns. Errors are only logged, since the
// conflicting entries are rejected either way.
func (forks *Forks) Convict(ctx context.Context, author ledger.AuthorID, prove func() (*evidence.Proof, error)) {
	data, err := forks.proveAndFreeze(ctx, prove)
	if errors.Is(err, errReplaced) || errors.Is(err, errDuplicateEvidence) {
		return
	}
	if err != nil {
		forks.log.Warn("cannot save evidence of a fork", "author", author, "err", err)
		return
	}
	forks.PublishEvidence(ctx, data)
}

func (forks *Forks) proveAndFreeze(ctx context.Context, prove func() (*evidence.Proof, error)) ([]byte, error) {
	proof, err := prove()
	if err != nil {
		return nil, err
	}
	fork, err := proof.Verify()
	if err != nil {
		return nil, err
	}
	data, err := proof.Encode()
	if err != nil {
		return nil, err
	}
	return data, forks.freeze(ctx, fork, data)
}

// PublishEvidence gossips encoded evidence against an author.
func (forks *Forks) PublishEvidence(ctx context.Context, data []byte) {
	if err := forks.deps.Net.PublishEvidence(ctx, data); err != nil {
		forks.log.Debug("cannot gossip evidence", "err", err)
	}
}

// errReplaced means that evidence of a forked log is obsolete: the author has already chosen one history by rotating
// to the successor keys declared in advance.
var errReplaced = errors.New("the author has resolved this fork with a key change")

// errDuplicateEvidence means that evidence of a fork adds nothing to the stored evidence.
var errDuplicateEvidence = errors.New("equivalent evidence is already stored")

// freeze stops accepting entries for the log of an author who signed two histories, and reindexes the log. fork is the
// verified evidence, and data its encoded form, which is stored.
func (forks *Forks) freeze(ctx context.Context, fork *evidence.Fork, data []byte) error {
	f := ledger.Fault{Kind: ledger.FaultFork, Common: fork.Stand(), Evidence: data}
	if fork.Final {
		f.Kind = ledger.FaultKeys
	} else if replaced, err := forks.isReplaced(ctx, fork); err != nil {
		return err
	} else if replaced || fork.Superseded {
		return errReplaced
	}
	fresh, err := forks.deps.Ledger.Freeze(ctx, fork.Author, f)
	switch {
	case errors.Is(err, ledger.ErrSuperseded):
		return errReplaced
	case err != nil:
		return err
	case !fresh:
		return errDuplicateEvidence
	}
	forks.deps.Validator.Invalidate()
	forks.deps.Reputation.Observe(peers.AuthorSubject(fork.Author), reputation.BadSignature, 1)
	forks.log.Warn("log is frozen: its author signed two histories", "author", fork.Author, "stands", f.Common, "final", f.Final())
	return forks.deps.Catalog.Reindex(ctx, fork.Author)
}

// isReplaced reports whether the author has already resolved fork. That is so if each of its two conflicting histories
// either matches the local log or was abandoned when the author changed keys.
func (forks *Forks) isReplaced(ctx context.Context, fork *evidence.Fork) (bool, error) {
	head, err := forks.deps.Ledger.Head(fork.Author)
	if err != nil {
		return false, err
	}
	changes, err := forks.deps.Ledger.KeyChanges(fork.Author)
	if err != nil || changes == 0 {
		return false, err
	}
	for _, side := range []evidence.Side{fork.Older, fork.Newer} {
		if forks.matchesLocalLog(ctx, fork.Author, head, side.Checkpoint) {
			continue
		}
		given, err := forks.deps.Ledger.GivenUp(fork.Author, side.Size, side.Keys)
		if err != nil || !given {
			return false, err
		}
	}
	return true, nil
}

// matchesLocalLog reports whether c is a checkpoint of a prefix of author's local log.
func (forks *Forks) matchesLocalLog(ctx context.Context, author ledger.AuthorID, head ledger.Head, c ledger.Checkpoint) bool {
	if c.Size == 0 || c.Size > head.Size {
		return false
	}
	proof, err := forks.deps.Ledger.ProveConsistency(ctx, author, c.Size, head.Size)
	return err == nil && ledger.CheckConsistency(proof, c, ledger.Checkpoint{Size: head.Size, Root: head.Root}) == nil
}

// verifyEvidence verifies gossiped evidence and freezes the author's log if it is valid. Evidence about an unknown
// author is forwarded only by partial nodes, and slowly, because anyone can create authors and fork their logs. known
// is true if the log was already frozen.
func (forks *Forks) verifyEvidence(ctx context.Context, from peer.ID, data []byte) (_ Judgement, known bool) {
	proof, err := evidence.Decode(data)
	if err != nil {
		return forks.verifyStateEvidence(ctx, from, data)
	}
	if forks.hasEvidence(proof.Proved.Author(), data) {
		return Ignore, true // forwarded when first seen
	}
	fork, err := proof.Verify()
	if err == nil && fork.Older.Origin != ledger.Origin(forks.deps.Ledger.Network(), fork.Author) {
		err = ledger.ErrWrongNetwork
	}
	if err != nil {
		forks.log.Debug("evidence refused", "peer", from, "err", err)
		forks.deps.Peers.Penalize(from, reputation.BadSignature)
		return Reject, false
	}
	if err := forks.freeze(ctx, fork, data); err != nil {
		forks.log.Debug("evidence not stored", "author", fork.Author, "err", err)
		if api.IsNotFound(err) && forks.deps.Quotas.Partial() && forks.relayRate.Allow() {
			return Accept, false // in a large network, most nodes between the author's users lack the log
		}
		return Ignore, errors.Is(err, errDuplicateEvidence)
	}
	return Accept, false
}

// hasEvidence reports whether data equals the stored proof of author's misbehavior.
func (forks *Forks) hasEvidence(author ledger.AuthorID, data []byte) bool {
	f, err := forks.deps.Ledger.Fault(author)
	return err == nil && bytes.Equal(f.Evidence, data)
}

// verifyStateEvidence verifies gossiped evidence that an author signed a log entry with a wrong state root, and
// freezes the log if it is valid. It returns whether to forward the message. known is true if the log was already
// frozen.
func (forks *Forks) verifyStateEvidence(ctx context.Context, from peer.ID, data []byte) (_ Judgement, known bool) {
	p, err := ledger.DecodeProved(data)
	if err == nil {
		if forks.deps.Validator.IsFrozen(p.Author()) {
			return Ignore, true
		}
		err = forks.deps.Ledger.Accuse(ctx, p)
	}
	var behind *ledger.Behind
	switch {
	case err == nil:
		forks.deps.Validator.Invalidate()
		forks.deps.Reputation.Observe(peers.AuthorSubject(p.Author()), reputation.BadSignature, 1)
		forks.log.Warn("log is frozen: its author committed to a wrong state", "author", p.Author())
		if err := forks.deps.Catalog.Reindex(ctx, p.Author()); err != nil {
			forks.log.Warn("cannot index a log again", "author", p.Author(), "err", err)
		}
		return Accept, false
	case errors.As(err, &behind) || !api.IsForgery(err):
		return Ignore, false
	default:
		forks.log.Debug("evidence refused", "peer", from, "err", err)
		forks.deps.Peers.Penalize(from, reputation.BadSignature)
		return Reject, false
	}
}

// HandleEvidence serves the evidence for which an author's log was frozen.
func (forks *Forks) HandleEvidence(_ context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.EvidenceRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	author, err := ledger.ParseAuthorID(q.Author)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	f, err := forks.deps.Ledger.Fault(author)
	if errors.Is(err, ledger.ErrNotFound) {
		return nil, api.ErrNotFound
	}
	return f.Evidence, err
}

// HandleFrozen answers a peer's request for the authors whose logs this node has frozen for proven misbehavior.
func (forks *Forks) HandleFrozen(_ context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.FrozenRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if q.After != "" {
		if _, err := ledger.ParseAuthorID(q.After); err != nil {
			return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
		}
	}
	authors, err := forks.deps.Store.Frozen(ledger.AuthorID(q.After), peers.MaxFrozen)
	if err != nil {
		return nil, err
	}
	a := peers.FrozenResponse{Authors: make([]string, len(authors))}
	for i, author := range authors {
		a.Authors[i] = string(author)
	}
	return peers.Encode(a), nil
}

// SyncEvidence fetches from a peer the evidence for logs that the peer has frozen and this node has not. It returns
// their authors, and those whose logs both had frozen before.
func (forks *Forks) SyncEvidence(ctx context.Context, from peer.ID) (fresh, old []ledger.AuthorID, _ error) {
	after := ""
	for range maxFrozenPages {
		b, err := forks.deps.Net.Request(ctx, from, peers.OpFrozen, peers.Encode(peers.FrozenRequest{After: after}))
		if err != nil {
			return fresh, old, fmt.Errorf("asking for frozen logs: %w", err)
		}
		authors, err := peers.DecodeFrozen(b, after)
		if err != nil {
			forks.deps.Peers.Penalize(from, reputation.BrokenPromise)
			return fresh, old, fmt.Errorf("asking for frozen logs: %w", err)
		}
		for _, author := range authors {
			after = string(author)
			if _, known := forks.deps.Catalog.headOf(author); !known {
				continue
			}
			if forks.deps.Validator.IsFrozen(author) {
				old = append(old, author)
				continue
			}
			switch err := forks.fetchEvidence(ctx, author, from); {
			case err == nil:
				fresh = append(fresh, author)
			case !api.IsNotFound(err): // the list includes logs that have recovered
				return fresh, old, fmt.Errorf("asking for evidence: %w", err)
			}
		}
		if len(authors) < peers.MaxFrozen {
			break
		}
	}
	return fresh, old, nil
}

// fetchEvidence requests a peer's evidence against author, and freezes the log if it is valid.
func (forks *Forks) fetchEvidence(ctx context.Context, author ledger.AuthorID, from peer.ID) error {
	b, err := forks.deps.Peers.Request(ctx, from, peers.OpEvidence, peers.Encode(peers.EvidenceRequest{Author: string(author)}))
	if err != nil {
		return err
	}
	if judged, _ := forks.verifyEvidence(ctx, from, b); judged == Reject {
		return api.ErrMalformed
	}
	return nil
}
