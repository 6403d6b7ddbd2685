// Package authorlog has the logs of all authors: it verifies and keeps them, finds in them what people
// name, gives them to others, has witnesses cosign them, and signs what this node's author says.
//
// [Judge] gives the verdict on content, and is alone in asking the ledger for it:
// what a fetch accepts is what every door gives. It keeps what witnesses cosigned of
// each log, on which the verdict rests, and the verdicts on images until something is
// heard that may change them.
//
// [Catalog] folds the ledger into the index, and finds in it what people name:
// releases by name, digest or magnet link, authors by the names that this node's user
// gave them, and where a repository moved.
//
// [Quotas] bounds what peers and other authors may bring here, and gives up the
// logs that are worth least when there is no more room. Authors that this node's user
// gave a name have no limits.
//
// [Forks] convicts authors who signed two histories: evidence that strangers can
// check freezes a log here and is passed on, whatever the quotas say.
//
// [Reader] gives the logs that are here: to people, as entries, proofs and files, to
// peers that catch up, and as records of the DHT.
//
// [Syncer] keeps up with the logs of other authors: by gossip, by catching up
// with peers that have more, and by comparing all logs with a peer now and then.
// Entries are verified before they are passed on or kept.
//
// [Witnesses] asks witnesses for cosignatures: on this author's log whenever it has
// grown, and on the logs of others where a verdict lacks nothing else. It answers for
// this node as a witness too.
//
// [CopyFinder] knows the other nodes that run with this node's keys. Those that have its
// peer id too, as a cloned machine does, are found by the host (package p2p). Those with a
// peer id of their own, as whatever was restored from a backup has, are asked directly:
//
//	copy {"proof":"q83v…","signs":true}  → the same of the node asked
//
// The proof is a MAC over both peer ids, the sender's first, by a secret that only the
// author's signing key gives. Streams are authenticated, so nobody else can say it again.
//
// [Signer] says what this node's author says: keys, revocations, endorsements and
// whatever else goes into its log. Before each word others are asked whether the log here
// is whole, and whether somebody else signs with the same key.
package authorlog
