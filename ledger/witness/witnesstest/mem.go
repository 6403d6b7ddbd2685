package witnesstest

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/dockchains/dockchain/ledger/witness"
)

// Mem is an in-memory witness.Store.
type Mem struct {
	mu      sync.Mutex
	records map[string]witness.Record
}

var _ witness.Store = (*Mem)(nil)

// NewMem returns an empty store.
func NewMem() *Mem { return &Mem{records: map[string]witness.Record{}} }

// Record implements witness.Store.
func (m *Mem) Record(ctx context.Context, origin string) (witness.Record, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.records[origin], ctx.Err()
}

// Swap implements witness.Store.
func (m *Mem) Swap(ctx context.Context, origin string, old, new witness.Record) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !isSame(m.records[origin], old) {
		return witness.ErrConflict
	}
	m.records[origin] = new
	return nil
}

// Records implements witness.Store.
func (m *Mem) Records(ctx context.Context, after string, limit int) ([]witness.Latest, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var out []witness.Latest
	for origin, r := range m.records {
		if origin > after {
			out = append(out, witness.Latest{Origin: origin, Record: r})
		}
	}
	slices.SortFunc(out, func(a, b witness.Latest) int { return strings.Compare(a.Origin, b.Origin) })
	return out[:min(max(limit, 0), len(out))], ctx.Err()
}

func isSame(a, b witness.Record) bool {
	return a.Size == b.Size && a.Root == b.Root && a.Time == b.Time && bytes.Equal(a.Checkpoint, b.Checkpoint)
}
