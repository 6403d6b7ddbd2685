// Package evidence builds and verifies fork proofs, which show that an author's keys signed two contradictory
// histories of a log. A proof is self-contained, has at most [MaxSize] bytes, and uses O(log n) hashes. It cannot be
// forged against an author who signed only one history.
//
// A proof cannot show who held the keys. A thief can sign a second history, even with keys that the author has since
// replaced. Verify therefore returns the keys of both sides, and Fork.Replaced compares them with the local log: a
// history that continues under replaced keys proves nothing against the author. A fork before the replacement
// discredits only the old keys, not an author who continues under the pre-committed next keys.
//
// One side of a proof is a [ledger.Proved], which includes the author's inception and keys. The other side is a second
// proved entry, or a bare checkpoint signed by the first side's keys. They conflict in one of three ways:
//
//   - The checkpoints have the same size and different roots.
//   - The checkpoints have sizes m < n, and a consistency proof shows that the longer log's root at size m ("prefix")
//     differs from the signed one.
//   - Both sides prove different entries at the same index.
//
// The encoding is canonical JSON without white space:
//
//	{"proved":{"inception":{…},"entry":{…},"index":0,"checkpoint":"public/l/…","proof":[…]},
//	 "other":{"checkpoint":"public/l/bafkrei…\n4\n…\n\n— …\n"},
//	 "prefix":"<base64 of 32 bytes>","growth":["<base64 of 32 bytes>"]}
//
// A second proved entry appears as {"proved":{…}} in place of {"checkpoint":…}. prefix and growth (the consistency
// proof) are present only in the second case.
//
// A node that has both histories also proves their common prefix, so that every node freezes the log at the same size.
// It adds the prefix's root and, for each side, a consistency proof and the hash and inclusion proof of the first
// differing entry:
//
//	"common":{"size":3,"root":"…","growth":[["…"],["…"]],"leaves":["…","…"],"proofs":[["…"],["…"]]}
//
// Without "common", the proof shows only that the histories share fewer than Fork.Diverged entries. The log stays
// valid up to there until another proof shows a shorter prefix.
//
// The pre-committed next keys resolve a fork: the history that rotates to them wins, and the others are void from
// where they diverge (Fork.Superseded). Two conflicting rotations are a permanent fault (Fork.Final).
package evidence

import "errors"

// Errors returned for invalid fork proofs.
var (
	ErrMalformed = errors.New("malformed fork proof")
	ErrNoFork    = errors.New("the histories do not contradict each other")
)
