package tiles

import (
	"fmt"

	"github.com/dockchains/dockchain/ledger"
)

// Verify parses a signed note, and returns an error unless it is an authentic checkpoint of the expected log.
type Verify func(signed []byte) (ledger.Checkpoint, error)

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
