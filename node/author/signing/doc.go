// Package signing appends to this node's own log: releases, key changes, revocations, endorsements and other
// statements. Package authorlog stores, verifies and replicates that log, like those of all other authors.
//
// Two different entries at one index are a fork, which freezes the log. So before it signs, [Signer] asks peers whether
// the local log is complete, and whether a copy signs too. A copy is another node with the same key. The first append
// after a start or an outage needs a full check, which includes the DHT and the witnesses. Later ones need a quick
// check of a few peers. After a restore from backup, [Restoration] applies stricter rules.
//
// With a keeper, the Signer takes turns with its copies instead; see package keeper.
//
// If an author has several key holders, the Signer makes a proposal: an entry that is appended once enough of them have
// signed it.
package signing
