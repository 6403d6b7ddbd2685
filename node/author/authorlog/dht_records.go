package authorlog

import (
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/ledger"
)

// ErrForeignRecord means that a DHT record does not match its key.
var ErrForeignRecord = errors.New("the record does not belong under this key")

// Records validates DHT value records. /release/<infohash>/<author id> may hold only a proved release of that image by
// that author. So nobody can squat on another author's key, and the peer that serves a record need not be trusted.
// /opinion/<infohash>/<author id> holds a proved endorsement, signature or run report by that author.
type Records struct {
	// Check verifies a proved entry and compares it with the local log; see [Forks.CheckRecord]. If nil, only the
	// proof is verified.
	Check func(*ledger.Proved) (*ledger.Entry, error)
	// Compare, if not nil, is called with pairs of valid records for the same key; see [Forks.CompareRecords].
	Compare func(a, b *ledger.Proved)
}

// Validate returns an error unless value is a valid record for key.
func (r Records) Validate(key string, value []byte) error {
	_, err := r.read(key, value)
	return err
}

// Select returns the index of the valid value whose entry is latest in the log.
func (r Records) Select(key string, values [][]byte) (int, error) {
	best, at := -1, uint64(0)
	var last *ledger.Proved
	for i, v := range values {
		p, err := r.read(key, v)
		if err != nil {
			continue
		}
		if r.Compare != nil && last != nil {
			r.Compare(last, p)
		}
		last = p
		if best < 0 || p.Index > at {
			best, at = i, p.Index
		}
	}
	if best < 0 {
		return 0, ErrForeignRecord
	}
	return best, nil
}

func (r Records) read(key string, value []byte) (*ledger.Proved, error) {
	parts := strings.Split(key, "/")
	if len(parts) != 4 || parts[0] != "" || (parts[1] != "release" && parts[1] != "opinion") {
		return nil, fmt.Errorf("%w: key %q", ErrForeignRecord, key)
	}
	p, err := ledger.DecodeProved(value)
	if err != nil {
		return nil, err
	}
	check := r.Check
	if check == nil {
		check = verify
	}
	entry, err := check(p)
	if err != nil {
		return nil, err
	}
	if parts[1] == "opinion" {
		if string(entry.Author) != parts[3] || !isOpinion(entry.Statement) {
			return nil, ErrForeignRecord
		}
		return p, nil
	}
	if entry.Release == nil || entry.Release.Infohash != parts[2] || string(entry.Author) != parts[3] {
		return nil, ErrForeignRecord
	}
	return p, nil
}

// isOpinion reports whether s is an endorsement, an image signature or a run report.
func isOpinion(s ledger.Statement) bool {
	switch s := s.(type) {
	case *ledger.Endorse:
		return true
	case *ledger.Attest:
		return s.PredicateType == ledger.ReportPredicate || s.PredicateType == ledger.SignaturePredicate
	}
	return false
}

func verify(p *ledger.Proved) (*ledger.Entry, error) {
	e, _, err := p.Verify()
	return e, err
}
