// Package reputation scores peers and authors from this node's own observations, and explains each score with readable
// reasons.
//
// It does no I/O and takes its clock from [Config]. It uses no reports from other nodes, so a peer can change its
// score only by what it delivers to this node.
//
// This folder holds the rules for scores. The services make the observations. Start with the formula below, and with
// package runs for images.
//
// # Score
//
// Every observation adds to a sum that halves each [Config.HalfLife]. A subject's sums give two values between 0 and
// 1,
//
//	good = v / (v + 64 MiB)           v: verified bytes
//	bad  = 1 - 2^-b                   b: weighted sum of negative events
//
// and a score in [-1, 1], where 0 is neutral or unknown:
//
//	score = good*(1-bad) - bad
//
// Verified bytes always raise the score, negative events always lower it, and both decay. Good data cannot outweigh
// misbehaviour: one bad piece (weight 1) caps any peer at 0 until it decays. See [Event] for the weights. The design
// follows gossipsub's peer score (capped positive part, unbounded negative counters, exponential decay; libp2p specs,
// pubsub/gossipsub-v1.1.md), but the numbers are this project's own.
//
// # Record
//
// Each subject is persisted as one JSON document; see [Book.Changed] and [Book.Restore]. Decoding is strict:
//
//	{"v":1,"at":1795190400,"verified":{"w":1048576,"last":1795190400},
//	 "bad_piece":{"w":0.5,"last":1795104000},"hours":[{"h":498664,"n":[1048576,0,0,0,0]}]}
package reputation
