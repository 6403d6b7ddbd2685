package authorlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

// IsFrozen reports whether author's log is frozen because of a proven fault, such as a fork.
func (j *Validator) IsFrozen(author ledger.AuthorID) bool {
	_, err := j.deps.Ledger.Fault(author)
	return err == nil
}

// Verdict checks the release in c against the local copy of its author's log, the requirement for witnesses'
// cosignatures, and the blocklist.
func (j *Validator) Verdict(ctx context.Context, c ledger.Claim) ledger.Verdict {
	if c.Proved != nil {
		c.Cosigned = j.cosigned(c.Proved.Author())
	}
	return j.Blocks.addToVerdict(j.ledgerVerdict(ctx, c), c)
}

// VerdictOnCurrent is Verdict for a search result with a [ledger.Current] that is newer than any stored log.
// The entries that this log lacks are then no reason to suspect a revocation.
func (j *Validator) VerdictOnCurrent(ctx context.Context, c ledger.Claim) ledger.Verdict {
	return j.Blocks.addToVerdict(j.deps.Ledger.Verdict(ctx, c), c)
}

// ledgerVerdict returns the ledger's verdict on the release in c. It also rejects the release if a quota or damage has
// kept out entries of the author's log, which may be revocations.
func (j *Validator) ledgerVerdict(ctx context.Context, c ledger.Claim) ledger.Verdict {
	v := j.deps.Ledger.Verdict(ctx, c)
	if c.Proved == nil {
		return v
	}
	author := c.Proved.Author()
	return j.addAsOf(j.addLostEntries(j.rejected.addToVerdict(v, author), author), author)
}

// LacksWitnesses reports whether v is a rejection only because cosignatures are missing.
func LacksWitnesses(v ledger.Verdict) bool {
	for _, r := range v.Reasons {
		if !r.OK && r.Rule != ledger.RuleWitnessed {
			return false
		}
	}
	return !v.Accepted
}

// IsFinal reports whether v is a rejection that no other peer's proof could change: the release is revoked or blocked,
// or the author's log is frozen.
func (j *Validator) IsFinal(author ledger.AuthorID, v ledger.Verdict) bool {
	failed := map[string]bool{}
	for _, r := range v.Reasons {
		failed[r.Rule] = !r.OK
	}
	if v.Accepted || failed[ledger.RuleSigned] {
		return false // any peer can send a bad signature
	}
	return failed[ledger.RuleUnrevoked] || failed[api.RuleAllowed] ||
		((failed[ledger.RuleGrown] || failed[ledger.RuleLatest]) && author != "" && j.IsFrozen(author))
}

// CheckNotRevoked returns ledger.ErrRevoked, with the reason, if author has released image and revoked every such
// release.
func (j *Validator) CheckNotRevoked(author ledger.AuthorID, image digest.Digest) error {
	places, err := j.deps.Store.ReleasesOfDigestBy(image, author)
	if err != nil {
		return err
	}
	why := ""
	for _, at := range places {
		leaves, err := j.deps.Ledger.Leaves(at.Author, at.Index, at.Index+1)
		if err != nil {
			return err
		}
		e, err := ledger.DecodeEntry(at.Author, at.Index, leaves[0])
		if err != nil {
			return err
		}
		s, err := j.deps.Ledger.Standing(e)
		if err != nil || s.Revoked == "" {
			return err
		}
		why = s.Revoked
	}
	if why == "" {
		return nil
	}
	return fmt.Errorf("%w: %s", ledger.ErrRevoked, why)
}

// cosigned returns the last stored checkpoint of author's log that has a witness quorum. The result has at most one
// element.
func (j *Validator) cosigned(author ledger.AuthorID) [][]byte {
	signed, err := j.deps.Store.Cosigned(author)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return nil
	case err != nil:
		j.log.Warn("cannot read a cosigned checkpoint", "author", author, "err", err)
		return nil
	}
	return [][]byte{signed}
}

// SaveCosignedHead stores the head of author's log if a quorum has cosigned it. Verdicts rely on it while newer heads
// await their cosignatures.
func (j *Validator) SaveCosignedHead(author ledger.AuthorID) {
	if j.Rule.Policy == nil {
		return
	}
	head, err := j.deps.Ledger.Head(author)
	if err == nil {
		if s := j.Rule.Judge(head.Checkpoint); s.Quorum && s.Asked > 0 {
			err = j.deps.Store.PutCosigned(author, s.Signed)
			if j.Rule.Required {
				j.InvalidateAuthor(author)
			}
		}
	}
	if err != nil && !api.IsNotFound(err) {
		j.log.Warn("cannot save a cosigned checkpoint", "author", author, "err", err)
	}
}

// Observation returns which witnesses have cosigned at least the first size entries of author's log, and whether they
// satisfy the witness policy. It uses only stored cosignatures.
func (j *Validator) Observation(author ledger.AuthorID, size uint64) (policy.Sighting, error) {
	head, err := j.deps.Ledger.Head(author)
	if err != nil {
		return policy.Sighting{}, err
	}
	notes := [][]byte{head.Checkpoint}
	for _, signed := range j.cosigned(author) {
		if n, err := note.Parse(signed); err == nil {
			if c, err := ledger.ParseCheckpointText(n.Text); err == nil && c.Size >= size && c.Size <= head.Size {
				notes = append(notes, signed)
			}
		}
	}
	return j.Rule.Judge(notes...), nil
}

// NewestCheckpoint returns p's checkpoint or that of the local log, whichever is newer.
func (j *Validator) NewestCheckpoint(p *ledger.Proved) []byte {
	head, err := j.deps.Ledger.Head(p.Author())
	if err != nil {
		return p.Checkpoint
	}
	if n, err := note.Parse(p.Checkpoint); err == nil {
		if c, err := ledger.ParseCheckpointText(n.Text); err == nil && c.Size > head.Size {
			return p.Checkpoint
		}
	}
	return head.Checkpoint
}

// WithSignatures returns a copy of p with signed as its checkpoint, if the two checkpoints differ only in signatures.
// Otherwise it returns p.
func WithSignatures(p *ledger.Proved, signed []byte) *ledger.Proved {
	if !SameText(p.Checkpoint, signed) {
		return p
	}
	out := *p
	out.Checkpoint = signed
	return &out
}

// SameText reports whether two signed notes have the same text, ignoring signatures.
func SameText(a, b []byte) bool {
	n, err := note.Parse(a)
	if err != nil {
		return false
	}
	m, err := note.Parse(b)
	return err == nil && n.Text == m.Text
}

// UnwitnessedReason returns a text such as "1 of 3 witnesses" if an entry lacks required cosignatures, or "".
func (j *Validator) UnwitnessedReason(author ledger.AuthorID, index uint64) (string, error) {
	if j.Rule.Policy == nil {
		return "", nil
	}
	s, err := j.Observation(author, index+1)
	if err != nil {
		return "", err
	}
	return missingWitnesses(s), nil
}

// UnwitnessedAt is like [Validator.UnwitnessedReason] for a signed checkpoint of a log that is not stored.
func (j *Validator) UnwitnessedAt(checkpoint []byte) string {
	if j.Rule.Policy == nil {
		return ""
	}
	return missingWitnesses(j.Rule.Judge(checkpoint))
}

func missingWitnesses(s policy.Sighting) string {
	if s.Wrong == nil {
		return ""
	}
	return fmt.Sprintf("%d of %d witnesses", s.Asked, s.Of)
}

// AdoptCosignatures copies the policy witnesses' cosignatures from a checkpoint sent by a peer to the matching local
// head.
func (j *Validator) AdoptCosignatures(ctx context.Context, author ledger.AuthorID, signed []byte) {
	if len(j.WitnessKeys()) == 0 || len(signed) == 0 {
		return
	}
	fresh, err := j.deps.Ledger.Cosigned(ctx, author, signed, j.WitnessKeys()...)
	if fresh {
		j.SaveCosignedHead(author)
	}
	if err != nil && !api.IsNotFound(err) && !errors.Is(err, ledger.ErrConflict) {
		j.log.Warn("cannot save cosignatures", "err", err)
	}
}

// WitnessKeys returns the keys of the policy's witnesses.
func (j *Validator) WitnessKeys() []note.Key {
	if j.Rule.Policy == nil {
		return nil
	}
	keys := make([]note.Key, len(j.Rule.Policy.Witnesses))
	for i, w := range j.Rule.Policy.Witnesses {
		keys[i] = w.Key
	}
	return keys
}
