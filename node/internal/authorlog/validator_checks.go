package authorlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/store"
)

// IsFrozen reports whether an author is proven to have broken the rules.
func (j *Validator) IsFrozen(author ledger.AuthorID) bool {
	_, err := j.deps.Ledger.Fault(author)
	return err == nil
}

// Verdict asks for the verdict on a claim, as far as this node knows.
func (j *Validator) Verdict(ctx context.Context, c ledger.Claim) ledger.Verdict {
	if c.Proved != nil {
		c.Cosigned = j.cosigned(c.Proved.Author())
	}
	return j.Blocks.addToVerdict(j.ledgerVerdict(ctx, c), c)
}

// ledgerVerdict returns the ledger's verdict, corrected for the entries that a quota kept from it.
func (j *Validator) ledgerVerdict(ctx context.Context, c ledger.Claim) ledger.Verdict {
	v := j.deps.Ledger.Verdict(ctx, c)
	if c.Proved == nil {
		return v
	}
	return j.rejected.addToVerdict(v, c.Proved.Author())
}

// LacksWitnesses tells that a verdict would be another one with more witnesses.
func LacksWitnesses(v ledger.Verdict) bool {
	for _, r := range v.Reasons {
		if !r.OK && r.Rule != ledger.RuleWitnessed {
			return false
		}
	}
	return !v.Accepted
}

// IsFinal tells that nobody who is asked could bring a better verdict on a release than
// this one: its author takes it back or may say nothing new any more, or it is blocked.
func (j *Validator) IsFinal(author ledger.AuthorID, v ledger.Verdict) bool {
	failed := map[string]bool{}
	for _, r := range v.Reasons {
		failed[r.Rule] = !r.OK
	}
	if v.Accepted || failed[ledger.RuleSigned] {
		return false // anybody may send what is badly signed
	}
	return failed[ledger.RuleUnrevoked] || failed[errdefs.RuleAllowed] || failed[ledger.RuleGrown] && author != "" && j.IsFrozen(author)
}

// CheckNotRevoked gives ledger.ErrRevoked, with the reason, for an image of which its author
// takes every release back.
func (j *Validator) CheckNotRevoked(author ledger.AuthorID, image digest.Digest) error {
	places, err := j.deps.Store.ReleasesOfDigest(image)
	if err != nil {
		return err
	}
	why := ""
	for _, at := range places {
		if at.Author != author {
			continue
		}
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

// cosigned is the checkpoint of a log that its quorum cosigned last, as far as
// this node was told; none, if there is none.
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

// SaveCosignedHead remembers the head of a log if the quorum cosigned it: the
// log grows on before the next head is.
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
	if err != nil && !errdefs.IsNotFound(err) {
		j.log.Warn("cannot save a cosigned checkpoint", "author", author, "err", err)
	}
}

// Observation is what witnesses have seen of a log that has at least size entries.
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

// NewestCheckpoint is the larger of two checkpoints of a log: that of a proof, and the
// newest here.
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

// WithSignatures is the proof with the signatures on its checkpoint that signed has,
// if it is the same one.
func WithSignatures(p *ledger.Proved, signed []byte) *ledger.Proved {
	if !SameText(p.Checkpoint, signed) {
		return p
	}
	out := *p
	out.Checkpoint = signed
	return &out
}

// SameText reports whether two signed notes say the same.
func SameText(a, b []byte) bool {
	n, err := note.Parse(a)
	if err != nil {
		return false
	}
	m, err := note.Parse(b)
	return err == nil && n.Text == m.Text
}

// UnwitnessedReason says in a few words why a release does not have the witnesses that
// this node asks for, or "".
func (j *Validator) UnwitnessedReason(author ledger.AuthorID, index uint64) (string, error) {
	if j.Rule.Policy == nil {
		return "", nil
	}
	s, err := j.Observation(author, index+1)
	if err != nil || s.Wrong == nil {
		return "", err
	}
	return fmt.Sprintf("%d of %d witnesses", s.Asked, s.Of), nil
}

// AdoptCosignatures keeps what witnesses of the policy signed of a head that is
// here, as somebody else tells it.
func (j *Validator) AdoptCosignatures(ctx context.Context, author ledger.AuthorID, signed []byte) {
	if len(j.WitnessKeys()) == 0 || len(signed) == 0 {
		return
	}
	fresh, err := j.deps.Ledger.Cosigned(ctx, author, signed, j.WitnessKeys()...)
	if fresh {
		j.SaveCosignedHead(author)
	}
	if err != nil && !errdefs.IsNotFound(err) && !errors.Is(err, ledger.ErrConflict) {
		j.log.Warn("cannot save cosignatures", "err", err)
	}
}

// WitnessKeys are those of the policy.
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
