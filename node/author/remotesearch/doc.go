// Package remotesearch searches the logs that a node has left out, by asking index nodes, which keep all logs.
//
// # Protocol
//
// Index nodes are the providers of [peers.FullIndexKey]. They answer two requests, encoded as in package peers:
//
//	search       {"text":"nginx","platform":"linux/amd64","group":true,"limit":50}
//	             → {"results":[{"proof":CURRENT,"other_tags":3},…],"more":true}
//	newer-heads  {"logs":[{"author":"bafk…","key_changes":0,"size":7},…]}
//	             → {"heads":[PROVED,…]}: the last entry of each log of which the node has a newer version
//
// CURRENT is a [ledger.Current], and PROVED a [ledger.Proved]. A newer-heads request without logs is a probe: it shows
// that a peer is a running index node before it is sent any words. Other nodes answer both with an error.
//
// # Excerpts
//
// A log is oversized if it has outgrown its author's quota. An index node keeps the part that it has, and adds an
// excerpt: up to 1 MiB of proofs, all as of one head, of each repository's best tag and of the newest releases.
// Any node with the log answers:
//
//	excerpt      {"author":"bafk…","key_changes":0,"size":9000,"coverage":20}
//	             → {"head":PROVED,"proofs":[CURRENT,…]}, or {} if it has none that is newer or covers more
//
// A client accepts proofs that are newer than its own copy of a log. Results from the old part of an oversized log are
// the exception to the rule below: it keeps them, marked as [Result.IsBehind], unless the keys have changed since.
// It takes a log as oversized if it exceeds the client's own quota, or if every answer has results from both parts.
//
// # Texts
//
// A release without a title or description inherits it from an earlier one, which an index node sends along. But a
// release whose tag has moved on or was revoked has no CURRENT, and its texts still hold. So an index node asks for the
// sources of an excerpt's texts, and a client for those of her results:
//
//	texts        {"releases":[{"author":"bafk…","entry":8990},…]}
//	             → {"proofs":[PROVED,…]}
//
// These entries give only their texts, and never become results. A later revocation of one may go unseen.
//
// # Trust
//
// Index nodes are strangers. Everything in a result derives from a signed entry, except "other_tags" and "more". One
// bad proof discards the whole answer, and costs its sender reputation. An index node could still make up the order.
// So a client asks the first three that respond, and ranks their results itself. It stores no log for a search.
//
// A proof holds as of one checkpoint, so an index node can replay one from before a revocation. The client therefore
// asks each index node for newer heads of the logs in the others' answers, remembers the newest head of each log, and
// drops results from older ones. That costs no reputation, because honest nodes lag too. A replay goes unnoticed if no
// index node that answers in time has a newer head. It is listed as behind if the log is oversized, or if all of them
// pretend so. With --require-witnesses, --witness-max-age limits the age of a replay. Before a result is used, its log
// is fetched, also from the author's nodes, and must reach [Client.MinLogSize].
//
// An index node could invent people who share an image. So a sharer counts only if the answer proves her entry. She
// may have withdrawn or replaced it since, which the proof cannot show (result.go).
//
// An index node chooses its results by its own ranking, which prefers the people whom its operator trusts. So its
// answers hint at who they are.
package remotesearch
