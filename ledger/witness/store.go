package witness

import (
	"context"

	"golang.org/x/mod/sumdb/tlog"
)

// Record is the latest checkpoint of a log that this witness has cosigned. The zero Record means none.
type Record struct {
	Size       uint64 // number of log entries that the cosigned checkpoint covers
	Root       tlog.Hash
	Time       int64  // Unix time of the latest cosignature
	Checkpoint []byte // the encoded checkpoint, with the log's own signatures
}

func (r Record) isZero() bool {
	return r.Size == 0 && r.Root == tlog.Hash{} && r.Time == 0 && len(r.Checkpoint) == 0
}

// same reports whether r and s are identical.
func (r Record) same(s Record) bool {
	return r.Size == s.Size && r.Root == s.Root && r.Time == s.Time && string(r.Checkpoint) == string(s.Checkpoint)
}

// Latest pairs a log's name (its checkpoint origin) with the latest checkpoint that the witness cosigned for it.
type Latest struct {
	Origin string
	Record Record
}

// Store persists one Record per origin. It must be safe for concurrent use, also across processes if it supports them.
// Byte slices passed in or returned must not be modified afterwards.
//
// The conformance suite is in witnesstest.
type Store interface {
	// Record returns the record of an origin; the zero Record when there is
	// none.
	Record(ctx context.Context, origin string) (Record, error)

	// Swap durably replaces the origin's record with new if it still equals old. Otherwise it returns ErrConflict and
	// changes nothing.
	Swap(ctx context.Context, origin string, old, new Record) error

	// Records returns up to limit records of the origins after the given one
	// ("": from the first), in ascending order of their bytes.
	Records(ctx context.Context, after string, limit int) ([]Latest, error)
}
