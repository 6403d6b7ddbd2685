// Package authorkeys stores the signing keys of an author, and starts the log that they define. It also reads and
// writes the files that the key holders of a multisig author exchange.
//
// The last key event in the log commits to next.key. Every backup has that key, so a rotation only passes through it:
//
//  1. Create staged-signing.key and staged-next.key.
//  2. Append two key events in one commit: to next.key, and from it to the staged keys.
//  3. Rename the staged keys to signing.key and next.key.
//
// A rotation that several key holders sign is a single key event:
//
//  1. Create upcoming.key.
//  2. Append the key event to the log.
//  3. Rename next.key to signing.key, and upcoming.key to next.key.
//
// After a crash, [Dir.Settle] compares the files with the log to find the steps that remain.
package authorkeys
