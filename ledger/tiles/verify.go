package tiles

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

// Verify parses a signed note, and returns an error unless it is an authentic checkpoint of the expected log.
type Verify func(signed []byte) (ledger.Checkpoint, error)

// ByKeys returns a Verify that accepts checkpoints signed by one of keys. The key's name must equal the checkpoint's
// origin.
func ByKeys(keys ...note.Key) Verify {
	return func(signed []byte) (ledger.Checkpoint, error) {
		n, err := note.Parse(signed)
		if err != nil {
			return ledger.Checkpoint{}, fmt.Errorf("reading checkpoint: %w", err)
		}
		c, err := ledger.ParseCheckpointText(n.Text)
		if err != nil {
			return ledger.Checkpoint{}, fmt.Errorf("reading checkpoint: %w", err)
		}
		for _, k := range keys {
			if k.Name != c.Origin {
				continue
			}
			if _, ok, err := n.Find(k); ok || err != nil {
				return c, err
			}
		}
		return ledger.Checkpoint{}, fmt.Errorf("verifying checkpoint of %s: %w", c.Origin, ledger.ErrBadSignature)
	}
}

// ByAuthor returns a Verify that accepts checkpoints signed by the author's latest keys. It derives them from
// inception, the log's first entry, and events, the entries that change the keys. It verifies those entries, so they
// may come from an untrusted source.
func ByAuthor(author ledger.AuthorID, inception []byte, events ...ledger.KeyEvent) (Verify, error) {
	if ledger.AuthorIDOf(inception) != author {
		return nil, fmt.Errorf("reading inception: %w", ledger.ErrWrongAuthor)
	}
	e, keys, err := ledger.FollowKeys(inception, events)
	if err != nil {
		return nil, fmt.Errorf("following keys: %w", err)
	}
	return func(signed []byte) (ledger.Checkpoint, error) {
		return ledger.ParseCheckpoint(signed, ledger.Origin(e.Inception.Network, author), keys)
	}, nil
}
