package ledger

import (
	"errors"
	"fmt"

	c2sp "github.com/dockchains/dockchain/ledger/note"
)

// WitnessRule decides whether enough witnesses have cosigned a log. policy.Rule implements it.
type WitnessRule interface {
	// Witnessed evaluates signed checkpoints of one log, all consistent with the local copy. It returns whether they
	// satisfy the rule, the size of the best checkpoint, and a human-readable explanation.
	Witnessed(checkpoints ...[]byte) (ok bool, size uint64, text string)
	// IsRequired reports whether the rule is enforced, so that Witnessed can return false.
	IsRequired() bool
}

// Require sets the rule that decides whether enough witnesses have cosigned an author's log for its images to be
// accepted. Call it before the first [Ledger.Verdict].
func (l *Ledger) Require(rule WitnessRule) { l.witnesses = rule }

func (t *evaluation) checkWitnessed() (bool, string) {
	switch {
	case t.ledger.witnesses == nil:
		return true, "This node does not require witnesses."
	case !t.isLogged:
		return false, "Not checked, because the release is not proven to be in its author's log."
	}
	notes, err := t.candidateCheckpoints()
	if err != nil {
		return false, fmt.Sprintf("Cannot look up what witnesses have seen: %v.", err)
	}
	ok, size, text := t.ledger.witnesses.Witnessed(notes...)
	t.seenSize = size
	return ok, text
}

// candidateCheckpoints returns the signed checkpoints in which to look for witnesses' cosignatures. The checkpoint in
// the release's proof is always included. The local log's latest checkpoint and those in Claim.Cosigned are included
// if they cover the release and match the local log.
func (t *evaluation) candidateCheckpoints() ([][]byte, error) {
	notes := [][]byte{t.claim.Proved.Checkpoint}
	head, err := t.ledger.Head(t.entry.Author)
	if errors.Is(err, ErrUnknownAuthor) || (err == nil && (!t.isGrown || head.Size <= t.entry.Index)) {
		return notes, nil
	}
	if err != nil {
		return nil, err
	}
	notes = append(notes, head.Checkpoint)
	for _, signed := range t.claim.Cosigned {
		n, err := c2sp.Parse(signed)
		if err != nil {
			continue // ignore malformed notes
		}
		c, err := ParseCheckpointText(n.Text)
		if err != nil || c.Origin != t.checkpoint.Origin || c.Size <= t.entry.Index || c.Size > head.Size {
			continue
		}
		root, err := t.ledger.rootAt(t.entry.Author, c.Size)
		if err != nil {
			return nil, err
		}
		if root == c.Root {
			notes = append(notes, signed)
		}
	}
	return notes, nil
}

// isOutOfDate reports whether witnesses have cosigned a longer log than the local copy, so that the tag may have a
// newer release.
func (t *evaluation) isOutOfDate() (bool, error) {
	if t.ledger.witnesses == nil || !t.ledger.witnesses.IsRequired() || t.claim.Content == nil {
		return false, nil
	}
	head, err := t.ledger.Head(t.entry.Author)
	if errors.Is(err, ErrUnknownAuthor) {
		return true, nil
	}
	return head.Size < t.seenSize, err
}
