package witnesstest

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
)

// Keys implements witness.Logs with fixed Ed25519 keys for each origin. A signature by any one of an origin's keys
// suffices.
type Keys map[string][]note.Key

// NewKeys returns a Keys that uses each key's name as the origin of its log.
func NewKeys(keys ...note.Key) (Keys, error) {
	out := Keys{}
	for _, k := range keys {
		if k.Alg != note.Ed25519 {
			return nil, fmt.Errorf("reading key of log %s: %w: want type 0x01", k.Name, note.ErrUnsupported)
		}
		if err := ledger.PublicKey(k.Public).Check(); err != nil {
			return nil, fmt.Errorf("reading key of log %s: %w", k.Name, err)
		}
		if !slices.Contains(out[k.Name], k) {
			out[k.Name] = append(out[k.Name], k)
		}
	}
	return out, nil
}

// Verify implements witness.Logs.
func (l Keys) Verify(_ context.Context, c ledger.Checkpoint, n note.Note) error {
	keys, ok := l[c.Origin]
	if !ok {
		return witness.ErrUnknownLog
	}
	signed := false
	for _, k := range keys {
		_, found, err := n.Find(k)
		if err != nil {
			return fmt.Errorf("%w: %w", witness.ErrUntrusted, err)
		}
		signed = signed || found
	}
	if !signed {
		return witness.ErrUntrusted
	}
	return nil
}
