// Package authorkeys stores the signing keys of an author, and starts the log that they define. It also reads and
// writes the files that the key holders of a multisig author exchange.
//
// The last key event in the log commits to next.key, which signs nothing until it takes over. Its successor,
// upcoming.key, exists only during a rotation:
//
//  1. Create upcoming.key.
//  2. Append the key event to the log.
//  3. Rename next.key to signing.key.
//  4. Rename upcoming.key to next.key.
//
// After a crash, [Dir.Settle] compares the files with the log to find the steps that remain.
package authorkeys
