package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger/witness"
)

const (
	witnessPrefix = "witness/" // + log name (origin) -> binary-encoded witness.Record

	maxOrigin = 1024 // maximum length of a log's name, in bytes
)

// Witness stores the latest checkpoint that this node cosigned for each log.
type Witness struct{ s *Store }

var _ witness.Store = Witness{}

// Witness returns the storage for the checkpoints of other logs that this node has cosigned as a witness.
func (s *Store) Witness() Witness { return Witness{s} }

// swap is a pending call of Witness.Swap.
type swap struct {
	ctx       context.Context
	key       string
	old, next []byte // the expected and the new encoded record; nil means no record
	err       error
}

// Record returns the record of the latest checkpoint that this node cosigned for the log named origin.
func (w Witness) Record(ctx context.Context, origin string) (witness.Record, error) {
	if err := ctx.Err(); err != nil {
		return witness.Record{}, err
	}
	var r witness.Record
	err := w.s.view(func(txn *badger.Txn) error {
		b, err := getBytes(txn, witnessPrefix+origin)
		if errors.Is(err, ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		r, err = decodeWitness(origin, b)
		return err
	})
	return r, err
}

func decodeWitness(origin string, b []byte) (witness.Record, error) {
	r, err := witness.DecodeRecord(b)
	if err != nil {
		return witness.Record{}, fmt.Errorf("reading %s%s: %w: %w", witnessPrefix, origin, ErrCorrupt, err)
	}
	return r, nil
}

// Swap replaces the witness record of the log named origin with next, if it still equals old. Otherwise it returns
// witness.ErrConflict.
func (w Witness) Swap(ctx context.Context, origin string, old, next witness.Record) error {
	if origin == "" || len(origin) > maxOrigin {
		return fmt.Errorf("recording what was cosigned: %w: origin of %d bytes", ErrInvalid, len(origin))
	}
	r := &swap{ctx: ctx, key: witnessPrefix + origin, next: next.Encode()}
	if b := old.Encode(); !bytes.Equal(b, witness.Record{}.Encode()) {
		r.old = b
	}
	if err := w.s.witnessed.Commit(r); err != nil {
		return err
	}
	return r.err
}

// Records returns the latest cosigned checkpoints of up to limit logs, whose names sort after the given one.
func (w Witness) Records(ctx context.Context, after string, limit int) ([]witness.Latest, error) {
	from := after
	if after != "" {
		from += "\x00" // origins contain no NUL
	}
	var all []witness.Latest
	err := w.s.view(func(txn *badger.Txn) error {
		for origin, item := range each(txn, witnessPrefix, from, true) {
			if err := ctx.Err(); err != nil || len(all) >= limit {
				return err
			}
			b, err := item.ValueCopy(nil)
			if err != nil {
				return err
			}
			r, err := decodeWitness(origin, b)
			if err != nil {
				return err
			}
			all = append(all, witness.Latest{Origin: origin, Record: r})
		}
		return nil
	})
	return all, err
}

// updateWitnessed runs a transaction of writeSwaps. A witness that overlooked a damaged record could cosign a fork.
func (s *Store) updateWitnessed(fn func(*badger.Txn) error) error {
	return s.updateDisposable(func(txn *badger.Txn) error { return errors.Join(fn(txn), s.Verify()) })
}

// maxSwapped limits the bytes of cosigned checkpoints that one transaction writes. It is well below Badger's limit.
const maxSwapped = 512 << 10

// writeSwaps applies a group of [Witness.Swap] calls and sets the err of each. The update callback runs one database
// transaction. Nothing else writes witness records.
func writeSwaps(update func(func(*badger.Txn) error) error, group []*swap) {
	for len(group) > 0 {
		n := 0
		for size := 0; n < len(group) && (n == 0 || size+len(group[n].next) <= maxSwapped); n++ {
			size += len(group[n].next)
		}
		some := group[:n]
		err := update(func(txn *badger.Txn) error {
			for _, r := range some {
				r.err = r.apply(txn)
			}
			return nil
		})
		for _, r := range some {
			if err != nil && r.err == nil {
				r.err = fmt.Errorf("recording what was cosigned: %w", err)
			}
		}
		group = group[n:]
	}
}

// apply writes r.next if the current value in txn equals r.old, and returns witness.ErrConflict otherwise.
func (r *swap) apply(txn *badger.Txn) error {
	if err := r.ctx.Err(); err != nil {
		return err
	}
	have, err := getBytes(txn, r.key)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if !bytes.Equal(have, r.old) {
		return witness.ErrConflict
	}
	return txn.Set([]byte(r.key), r.next)
}
