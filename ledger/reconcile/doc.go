// Package reconcile implements set reconciliation of log heads. A node finds the logs that are longer or different on
// a peer, with traffic proportional to the difference. The package does no I/O; the caller transports the frames. Two
// nodes may have 100,000 logs each, of which only a few differ.
//
// The algorithm is range-based set reconciliation (A. Meyer, "Range-Based Set Reconciliation",
// 2022, https://arxiv.org/abs/2212.13567) in its asymmetric form. The initiator holds the session
// state and learns the responder's heads. The responder is stateless, and replies to each frame
// with one frame.
//
// # Items and ranges
//
// An item is the head of a log: the author, the size, the root. Authors are
// ordered by the 32 bytes of the hash in their id. Since these are hashes, they
// are spread evenly, and ranges need no bounds on the wire: a range is all
// authors whose first depth bits, depth at most 60, are its prefix. Split in 4
// (or 16), it has one child for each value of the next two (or four) bits.
//
// # Fingerprints
//
//	item   SHA-512(author || size || root)     32, 8 (big endian) and 32 bytes
//	sum    the items of a range added up mod 2^512, little endian
//	print  SHA-256(salt || count || sum)[:5]   count: 8 bytes, big endian
//	tag    SHA-256(salt || item)[:5]
//
// A print is the fingerprint of a range, and a tag that of one item. Sums are updated
// incrementally, and the sum of any range is combined from a few stored ones. The salt is 8 random
// bytes that the initiator picks for each session. It makes 5-byte prints sufficient: collisions
// cannot be prepared in advance, a difference is missed with a probability of about 2^-37, and the
// next session uses another salt. The salt does not protect against colliding sums. An attacker
// with 65,536 logs can find one with a generalized birthday attack in about 2^46 steps, but it
// hides only a range whose sole differences are those same logs.
//
// # Request
//
// At most [MaxRequest] bytes: the version (1), the salt, then groups, each about
// a range, ranges disjoint and in ascending order. A group is one byte
//
//	bit 7     a byte with the depth follows; otherwise the depth is that of the
//	          group before (of the first: 0)
//	bits 6-5  0: one print, of the range; 1: four, of its children; 2: sixteen;
//	          3: a list
//	bits 4-0  how many ranges of this depth are left out since the group before;
//	          31: a uvarint with 31 less follows
//
// then the prints, or for a list a uvarint with the number of tags and the tags
// of all items that the initiator has in the range, ascending.
//
//	01 8899aabbccddeeff  00 1122334455              do our complete sets match?
//	01 8899aabbccddeeff  e7 04 01 a1a2a3a4a5        which heads in the range 0111… have another tag?
//
// # Response
//
// At most [MaxAnswer] bytes: the version (1), then one result for each group, in
// their order. A responder that runs out of space leaves out the results of the
// last groups, but never of the first; the initiator asks again.
//
//	0m            m: the prints that differ, bit 0 is the first (of one or four)
//	10 mmmm       the same of sixteen, big endian
//	20 n HEAD…    the n heads in the range that are not among the tags, ascending:
//	              32 bytes author, uvarint size, 32 bytes root. In place of prints
//	              that differ: all heads in the range, when they are few
//	30 n          the heads that a list asks for are too many, the range has n:
//	              split it
//
// In all frames uvarints are of the shortest form, and decoders accept x only if
// encode(decode(x)) == x.
//
// # Entries
//
// After reconciliation, the initiator requests the entries of up to [MaxWants] logs at a time:
//
//	01 m WANT…    m: uvarint, the bytes of entries that are wanted, at most [MaxPull]
//	WANT          32 bytes author, uvarint index of the first, uvarint size of the
//	              log that they are to be proven in, 0 for its current size
//
// The response has one or more parts, in the same order. Logs that did not fit are requested again:
//
//	01 PART…
//	PART          uvarint size of the log, 0 and nothing more if it is unknown;
//	              uvarint n and a C2SP entry bundle (https://c2sp.org/tlog-tiles)
//	              of n entries: 2 bytes length, the leaf; uvarint n and n hashes,
//	              the consistency proof (RFC 6962) from the size after the last of
//	              these entries to the size of the log, none if they are the same;
//	              uvarint length and the checkpoint, none if the size was asked for
//
// A node that has the right edge of a log's tree can thus verify each part on its own, from any
// sender. If a part fails verification, the node can request a consistency proof separately. That
// response is the root at the smaller size, followed by the proof's 32-byte hashes
// ([EncodeGrowth]).
//
// # Measured
//
// BenchmarkReconcile uses 100,000 logs on each side, some of which are longer on the responder. The
// head itself accounts for 67 bytes of each difference:
//
//	differences   rounds   bytes for each
//	          0        1   17 in all
//	          1        8   378
//	        100        8   174
//	      1,000        8   142
//	     10,000       12   107
//
// An [Index] takes 100 to 130 bytes for each log (BenchmarkIndexMemory), and the
// most expensive requests there are keep a core busy for about 20 ms
// (BenchmarkHostileRequest).
package reconcile
