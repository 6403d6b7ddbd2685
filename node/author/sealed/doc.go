// Package sealed defines the formats of encrypted attestations and encrypted journal copies, and the threshold sharing
// of their keys. It does no I/O.
//
// Each reader announces an age X25519 key (https://c2sp.org/age) in their log. A document is an age file encrypted to
// its readers. It holds an in-toto statement with an extra field, "author", so that nobody can pass off someone else's
// file as their own. The log has a [Seal], which refers to the file by digest. The file key has 16 bytes. A
// [Disclosure], in the discloser's log, carries that key in another age file or in plain text.
//
// Each trustee gets a random 16-byte key share, called a part in the code. For every group of trustees that meets the
// threshold, a [Lock] stores the key XORed with a hash of each member's share. It also stores a hash of each share, to
// identify wrong ones.
//
// A journal has one Seal per list of trustees, and one key per day (UTC). Its trustees get seeds, from which they
// derive their share for any day. So a trustee can disclose some days and withhold others, without access to the host
// or the copy. The days' locks are stored with the copy.
//
// All four entry types are ordinary attestations, so other programs accept them without understanding them:
//
//	reader-key/v1      about KeySubject      {"recipient":"age1…"}
//	sealed/v1          about the image       {"at":"…","document":"sha256:…","size":812,"for":["bafkrei…"],
//	                                          "trustees":[…],"need":2,"lock":{…}}
//	sealed-journal/v1  about JournalSubject  {"at":"…","own":"<base64>","trustees":[…],"need":2,"lock":{"hashes":"…"}}
//	disclosure/v1      about SealSubject     {"author":"bafkrei…","entry":7,"to":["bafkrei…"],"secret":"<base64>"}
package sealed
