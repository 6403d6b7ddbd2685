// Package authorkeys stores the signing keys of an author, and starts the log that they define. It also reads and
// writes the files that the key holders of a multisig author exchange.
//
// The log declares next.key in advance as the only key that may take over. Every backup has that key, so a rotation
// switches to it and at once to a fresh key:
//
//  1. Create staged-signing.key and staged-next.key.
//  2. Append two key-change entries in one commit: to next.key, and from it to the staged keys.
//  3. Rename the staged keys to signing.key and next.key.
//
// A rotation that several key holders sign is a single log entry:
//
//  1. Create upcoming.key.
//  2. Append the key-change entry to the log.
//  3. Rename next.key to signing.key, and upcoming.key to next.key.
//
// After a crash, [Dir.Settle] compares the files with the log to find the steps that remain.
package authorkeys
