// Package dated verifies timestamps ("stamps") on log checkpoints. A stamp covers the SHA-256 of a checkpoint's text
// (origin, size, root), and thus every entry below that size. It proves "not later than", never "not earlier than".
//
// There are two kinds:
//
//   - A timestamp authority signs the hash and the time (RFC 3161). The token is stored apart from its certificates.
//   - OpenTimestamps calendars (https://opentimestamps.org) put the hash into a Bitcoin transaction. The stamp holds
//     the operations that lead from the hash to a block's Merkle root, that block's header, and the next five headers.
//
// An authority counts if its certificate is for timestamps, was valid at the time of the stamp, and leads to a root in
// roots.jsonl or one that the user added. That list comes from Mozilla's root program and only grows, so a stamp stays
// valid after browsers retire its root.
//
// A Bitcoin stamp needs no network to verify: each header must reach [MinDifficulty]. Its date is the block's time plus
// two hours, rounded up, because the clocks of miners may be that far off.
//
// A stamp has at most 16 KiB. Addresses in it are never contacted.
//
// A stamp is encoded as its kind (one byte: 1 or 2), token, headers and certificates. The last three fields, and each
// certificate, have a two-byte length prefix.
//
// In a log, a stamp is an attestation of type [Predicate] about [Subject], with the predicate
//
//	{"size":12,"stamp":"<base64>","certificates":7}
//
// where certificates, if present, is the index of an earlier entry whose stamp holds the certificates. Programs that
// do not know the type treat it as a generic attestation.
//
// In a proof file, each timestamp is a line "dated: <base64>" after the JSON. See [Proof].
//
// The package does no file or network I/O.
package dated
