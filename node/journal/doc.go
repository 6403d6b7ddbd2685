// Package journal keeps what happened on this machine so that nobody can change it unseen, its
// root included: a log of its own beside that of the node's author, in the same C2SP formats,
// which the witnesses of the author's log cosign too. It is never gossiped.
//
// # Log
//
// The origin is that of the author's log and a random number, which a journal keeps for life:
//
//	public/l/bafkrei…/journal/5577006791947779410
//
// Checkpoints (https://c2sp.org/tlog-checkpoint) are signed by the key that signs for the author
// at the time; the tree is that of RFC 6962. An entry is 16 random bytes, the salt, and an event
// (package runs) as compact JSON:
//
//	{"at":"2026-12-21T14:00:00.000000001Z","kind":"container","action":"die","id":"4f1c…","name":"web","image":"nginx:1.27","exit":0,"class":"clean"}
//
// Whoever is shown one entry with its proof sees hashes of others, and cannot guess what they
// are hashes of, for the salt. A [Proof] is the C2SP tlog-proof of package tiles whose extra data
// is the entry, behind what proves the author's keys.
//
// # Entries of the journal itself
//
// They are of the kind watch. "removed": all before the entry whose number is its id made room.
// "follows": the journal whose number is its id went before this one, and witnesses had cosigned
// as many of its entries as its name says. "lost": they had cosigned as many as its name says of the
// journal whose number is its id, which is not here.
//
// # Files
//
// <home>/journal/<number>/ has
//
//	0000000000000000.entries  records from that entry on, append-only
//	0000000000000000.blocks   written when the next file begins: of each 256 entries their tree
//	                          hash, place and times; made anew where it is missing
//	removed                   which entries are gone, and the hashes that the tree needs of them
//	cosigned                  the newest checkpoint with its cosignatures, and what each
//	                          witness cosigned last
//	dated                     all stamps of timestamp services, a line each (package dated)
//
// A record is the length of the entry (4 bytes, big endian; the highest bit is set at the first
// one of a batch), the entry, and its tree hash. A batch is synced before anybody hears that it
// is kept, and before the next one begins: so a crash leaves nothing torn but the last one, of
// which the beginning stays that is whole.
package journal

import "errors"

// What can be wrong with a journal.
var (
	ErrSeveralKeys = errors.New("a journal is signed by one key, but several must sign for this author")
	ErrClosed      = errors.New("the journal is closed")
	ErrGone        = errors.New("these entries were removed from the journal")
	ErrNoEntry     = errors.New("the journal has no such entry")
	errBadEntry    = errors.New("malformed entry of a journal")
	errBadFile     = errors.New("damaged file of a journal")
)

// Actions of the journal's own entries, which are of the kind [runs.Watch].
const (
	Removed = "removed"
	Follows = "follows"
	Lost    = "lost"
)
