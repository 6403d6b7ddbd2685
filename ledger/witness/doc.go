// Package witness implements the server and client of C2SP tlog-witness
// (https://c2sp.org/tlog-witness). A witness cosigns checkpoints that are consistent with those it
// saw before. Both sides interoperate with third-party logs and witnesses.
//
// # Request
//
// The body of POST <prefix>/add-checkpoint: the size that the witness cosigned
// last, at most 63 hashes that prove the growth from there (RFC 6962, section
// 2.1.2), an empty line, and the checkpoint:
//
//	old 20852014
//	PlRNCrwHpqhGrupue0L7gxbjbMiKA9temvuZZDDpkaw=
//	jrJZDmY8Y7SyJE0MWLpLozkIVMSMZcD5kvuKxPC3swk=
//
//	example.com/behind-the-sofa
//	20852163
//	CsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I=
//
//	— example.com/behind-the-sofa Az3grlgtzPICa5OS8npVmf1Myq/5IZniMp+ZJurmRDeO…
//
// # Response
//
//	200  signature lines: cosignature/v1 of the witness
//	400  malformed, or old is larger than the checkpoint
//	403  signed by none of the log's keys
//	404  no log of this origin is known
//	409  old is not what was cosigned last; the body is the size that was, with
//	     a newline, as text/x.tlog.size
//	422  the proof does not verify; or the size is the one that was cosigned last,
//	     and the root differs: a fork; or an empty log has the wrong
//	     root
//
// Until July 2026 the specification had 409 for a fork, with the size that was
// sent; a Client understands both.
//
// # What a witness promises
//
// For each origin, a witness cosigns only consistent trees, with sizes that never
// decrease. It records a checkpoint durably before it responds; after a crash in between, repeating
// the request yields the cosignature. Each update is a compare-and-swap on the Store, so concurrent
// requests or processes cannot roll each other back.
//
// There is one exception, which is not in the specification. An author can resolve a fork by
// rotating to the pre-committed keys (see package ledger). A witness that has read this key event
// discards its record of the losing history, and starts over with a response of 409 and size 0.
// Witnesses with fixed keys reject the log until their operator adds the new keys.
//
// If the clock is set back, a log's cosignatures repeat their latest time until the clock catches
// up, but no time after [Config.Reached]. Package policy evaluates the times of a quorum.
package witness

import (
	"errors"
	"fmt"
)

// Errors of the witness protocol. The package comment lists the corresponding status codes.
var (
	ErrMalformed      = errors.New("malformed request to a witness")
	ErrUnknownLog     = errors.New("witness does not know this log")
	ErrUntrusted      = errors.New("checkpoint is not signed by its log")
	ErrStale          = errors.New("witness has cosigned another size of this log")
	ErrInconsistent   = errors.New("log does not continue what the witness cosigned")
	ErrFork           = errors.New("log signed two roots for one size")
	ErrConflict       = errors.New("witness record has changed in the meantime")
	ErrBadAnswer      = errors.New("witness did not answer with a cosignature")
	ErrAhead          = errors.New("witness has cosigned a longer log than this one")
	errTooManyRaces   = errors.New("too many concurrent updates of this log")
	errBadRecord      = errors.New("malformed witness record")
	errOldTooLarge    = fmt.Errorf("%w: the old size is larger than the checkpoint", ErrMalformed)
	errProofFromEmpty = fmt.Errorf("%w: a proof from size 0 has no lines", ErrInconsistent)
)

// A SizeError reports the log size that the witness last cosigned. It matches ErrStale, and also ErrFork if Fork is
// set.
type SizeError struct {
	Size uint64 // number of entries
	Fork bool   // the size matches, but the root differs
}

func (e *SizeError) Error() string {
	if e.Fork {
		return fmt.Sprintf("%v: %d entries", ErrFork, e.Size)
	}
	return fmt.Sprintf("%v: %d entries", ErrStale, e.Size)
}

// Is reports whether target is ErrStale, or ErrFork when e.Fork is set.
func (e *SizeError) Is(target error) bool {
	return target == ErrStale || (e.Fork && target == ErrFork)
}
