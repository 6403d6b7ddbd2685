// Package authorlog verifies, stores, indexes and replicates the authors' signed append-only logs. Package signing
// appends to this node's own log.
//
// [Validator] decides whether an image is acceptable. It is the only caller of the ledger's verdict, so fetching and
// serving apply the same rules. It stores the witness cosignatures that verdicts depend on, and caches verdicts until
// something may change them. Entries are verified before they are stored, and proving them again would take most of a
// keeper's start. So before the node serves a stored release, it checks only whether that is revoked or blocked. It
// computes the whole verdict if witnesses are required, or if the log is frozen or incomplete.
//
// [Catalog] feeds the ledger into the search index. It resolves releases by name, digest or magnet link, resolves
// aliases, and follows repository transfers. Indexing a long log takes as long as verifying it, so the releases of a
// log that a user waits for are indexed in the background (catalog_backlog.go). No verdict depends on the search index
// being complete.
//
// [Quotas] limits what peers and other authors may store on this node, and evicts the least valuable logs when space
// runs out. Aliased authors have no limits.
//
// [Forks] detects authors who signed two histories. Evidence that anyone can verify freezes the log and is forwarded
// regardless of quotas.
//
// A DHT release record that contradicts the log is such evidence too. The DHT has records for an author's newest 1,000
// releases, and the holders of an image also announce its release.
//
// [Reader] serves the local logs: to users as entries, proofs and files, to peers that are catching up, and as DHT
// records.
//
// [Syncer] keeps other authors' logs current through gossip, catch-up requests and periodic reconciliation with a
// peer. Entries are verified before they are forwarded or stored. A user may pull a tag before gossip has delivered
// its entry, so the node asks the author's node for new entries before it reports an unknown tag (syncer_refresh.go).
// It does not republish revocations that it only looked up, because that would reveal whom the user trusts.
//
// An offline author's log comes from the holders of that author's images, also for a magnet link that names
// no author. An endorser's or sharer's log comes from the holders of the image in question, or of the image in that
// log's newest entry.
//
// [Witnesses] requests cosignatures: for this node's log whenever it grows, and for other logs when a verdict lacks
// nothing else. It also handles requests to this node as a witness.
//
// Retries of an absent witness slow to about one in five minutes, until it connects. A wrong clock does not keep an
// author from getting cosignatures. If witnesses are required, a magnet link whose author lacks them is refused once
// all nearby nodes were asked. The date of an entry by witnesses is the median of the times at which a quorum saw the
// log. The node keeps the first such date for its own log and those of trusted people, and only the newest for others.
//
// [CopyFinder] detects other nodes that run with this node's keys. Package p2p finds copies that have the same peer
// id, such as a cloned machine. Copies with their own peer id, such as a restored backup, are queried directly:
//
//	copy {"proof":"q83v…","signs":true}  → the same fields for the responder
//
// The proof is a MAC over both peer ids, the sender's first, keyed with a secret derived from the signing key. Streams
// are authenticated, so no other peer can replay it.
//
// Copies notice each other directly, through a peer or on the local network. After four to five seconds of silence, a
// copy counts as stopped.
//
// # Strangers' logs
//
// Anyone can create authors, so a node cannot store every log. Strangers' logs share a disk budget (budget.go). It
// counts estimated sizes, because all logs share the database's files. When space runs out, the node evicts the logs
// of the lowest rank. Logs that the user asked for rank highest, then those of authors who use the node as a witness
// or comment on its repositories. After that, vouches and proof of work decide. A log with evidence of a fork is never
// evicted.
//
// A node that has left logs out is called partial, and fetches them on demand (syncer_partial.go). Comparing all logs
// with a peer would list the same difference again and again, so it compares only those that it has. It still forwards
// all gossip, and decides from a new log's first entry and signed head whether that log deserves space. Most peers
// lack its logs, and cannot keep them current. So it also asks index nodes, the DHT and holders: after it was offline,
// at long intervals, and before it uses a stranger's log.
//
// # Long logs
//
// A download in one piece would have to fit into memory, and would start over after a disconnect. So a log that is far
// behind arrives in parts, each of which is verified and stored (logfetch.go). The download can resume after a
// restart, or from another peer. The parts of interrupted downloads may use 5% of the budget for strangers' logs.
//
// A long log takes longer than any fixed timeout allows, but a peer that only trickles must not hold up a pull. So a
// pull waits as long as verified entries arrive at 8 KiB/s or more, counted uncompressed (logfetch_progress.go). That
// also counts as progress for fetch --timeout.
package authorlog
