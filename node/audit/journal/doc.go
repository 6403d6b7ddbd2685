// Package journal implements a tamper-evident audit log of this machine's container and image
// events. Not even root can alter it undetected. It is separate from the author's log, uses the
// same C2SP formats, and is cosigned by the same witnesses. It is never gossiped.
//
// # Log
//
// A journal's origin consists of the origin of the author's log and a fixed random number:
//
//	public/l/bafkrei…/journal/5577006791947779410
//
// Checkpoints (https://c2sp.org/tlog-checkpoint) are signed by the key that signs for the author
// at the time; the tree is that of RFC 6962. An entry is 16 random bytes, the salt, and an event
// (package runs) as compact JSON:
//
//	{"at":"2026-12-21T14:00:00.000000001Z","kind":"container","action":"die","id":"4f1c…","name":"web","image":"nginx:1.27","exit":0,"class":"clean"}
//
// A proof of one entry reveals hashes of others, and the salt prevents guessing their contents. A
// proof is a C2SP tlog-proof (package tiles) whose extra data holds the entry and a proof of the
// author's keys.
//
// # Entries of the journal itself
//
// These entries have the kind watch. "removed" records that all entries numbered below its id were
// pruned. "follows" names the previous journal, and "lost" a journal that is missing locally. In
// both, id is that journal's number, and name is the number of entries that witnesses had cosigned.
//
// A restored node starts a new journal, whose "follows" also counts the entries that were cosigned after the backup.
// Witnesses remember deleted journals. An idle node contacts them every ten minutes.
//
// # Proofs of periods, and sealed copies
//
// A proof of a period (range_proof.go) covers consecutive entries. Those among them that claim another time appear only
// as hashes, which the verifier counts. Earlier starts and later gaps come with inclusion proofs of their own
// (period_proof.go). The watcher frames each UTC day with entries (package daylist) that show a proof to be complete.
//
// The keeper of a sealed copy (sealed.go) sees the number, lengths and hashes of each day's entries, and so still
// notices changes and gaps. Bytes that do not match their hashes show only when the day is opened. Opened days stay
// encrypted on disk.
//
// # Files
//
// <home>/journal/<number>/ has
//
//	0000000000000000.entries  records from that entry on, append-only
//	0000000000000000.blocks   written when the next file begins: for each 256 entries, the tree
//	                          hash, offset and times; rebuilt if missing
//	removed                   which entries were pruned, and the tree hashes that replace them
//	cosigned                  the newest checkpoint with its cosignatures, and what each
//	                          witness cosigned last
//	dated                     all stamps of timestamp services, a line each (package dated)
//
// A record consists of the entry's length (4 bytes, big endian, with the top bit set on the first
// record of a batch), the entry, and its leaf hash. Each batch is synced before it is acknowledged
// and before the next one starts. A crash can therefore tear only the last batch, whose intact
// prefix is kept.
package journal

import "errors"

// Errors returned by journal operations.
var (
	ErrClosed   = errors.New("the journal is closed")
	ErrGone     = errors.New("these entries were removed from the journal")
	ErrNoEntry  = errors.New("the journal has no such entry")
	errBadEntry = errors.New("malformed entry of a journal")
	errBadFile  = errors.New("damaged file of a journal")
)

// Actions of the journal's own entries, which are of the kind [runs.Watch].
const (
	Removed = "removed"
	Follows = "follows"
	Lost    = "lost"
)
