// Package dated checks proofs that a checkpoint existed before some time. A stamp is about the SHA-256 of a checkpoint's
// text (origin, size, root), so it dates every entry below that size. It says "not later than", and never "not earlier".
//
// There are two kinds:
//
//   - A timestamp authority signs the hash with its time (RFC 3161). The token is kept without its certificates.
//   - OpenTimestamps calendars (https://opentimestamps.org) put the hash into a Bitcoin transaction. The stamp has the
//     operations that lead from the hash to the Merkle root of a block, that block's header, and the five after it.
//
// A stamp is encoded as its kind (one byte: 1 or 2), its token, its headers and its certificates. Each of these three has
// its length before it, in two bytes, and so has each certificate.
//
// In a log, a stamp is an attestation of the type [Predicate] about [Subject], with the predicate
//
//	{"size":12,"stamp":"<base64>","certificates":7}
//
// where certificates, if present, is the earlier entry whose stamp has them. Programs that do not know the type take it
// for another attestation.
//
// In the file of a proof, each date is a line "dated: <base64>" after the proof's JSON. See [Proof].
//
// Nothing here reads a file or asks the network.
package dated
