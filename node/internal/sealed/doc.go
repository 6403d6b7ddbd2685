// Package sealed has the formats of what only some people may read: documents, and the days of a journal's copy.
// Nothing here reads a file or asks the network.
//
// Each reader announces an X25519 key of age (https://c2sp.org/age) in a log. A document is an age file for its readers, and
// holds an in-toto statement with one more field, "author", so that nobody can pass another's file off as his own. The log
// has a [Seal], which names the file by its digest. The file's key has 16 bytes. A [Disclosure], in the log of whoever
// discloses, has these bytes in another age file, or in the open.
//
// Trustees each get a random part of 16 bytes. For each group that is large enough, a [Lock] has the key, XOR one hash of
// each member's part. It also has a hash of each part, which shows whose is wrong.
//
// A journal has one Seal for a list of trustees, and a key for each day (UTC). There a trustee gets a seed, from which he
// derives his part of any day. So he can disclose some days and keep the others, and needs neither the host nor the
// copy for it. The locks of the days lie with the copy.
//
// All four entries are attestations, which other programs take for some statement:
//
//	reader-key/v1        about KeySubject      {"recipient":"age1…"}
//	sealed/v1            about the image       {"at":"…","document":"sha256:…","size":812,"for":["bafkrei…"],"trustees":[…],"need":2,"lock":{…}}
//	sealed-journal/v1    about JournalSubject  {"at":"…","own":"<base64>","trustees":[…],"need":2,"lock":{"hashes":"…"}}
//	disclosure/v1        about SealSubject     {"author":"bafkrei…","entry":7,"to":["bafkrei…"],"secret":"<base64>"}
package sealed
