// Package authorlog verifies, stores, indexes and replicates the authors' signed append-only logs. Package signing
// appends to this node's own log.
//
// [Validator] decides whether an image is acceptable. It is the only caller of the ledger's verdict, so fetching and
// serving apply the same rules. It stores the witness cosignatures that verdicts depend on, and caches verdicts until
// something may change them.
//
// [Catalog] feeds the ledger into the search index. It resolves releases by name, digest or magnet link, resolves
// aliases, and follows repository transfers.
//
// [Quotas] limits what peers and other authors may store on this node, and evicts the least valuable logs when space
// runs out. Aliased authors have no limits. Strangers' logs share a disk budget. A node that has left logs out is
// called partial, and fetches them on demand.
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
// peer. Entries are verified before they are forwarded or stored.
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
package authorlog
