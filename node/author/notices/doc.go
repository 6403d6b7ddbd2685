// Package notices keeps the urgent parts of authors' logs in the DHT, so that they survive when no reachable node has
// the log.
//
// A notice is a proof that anybody can check without the log. An author's notices fill numbered slots:
//
//	 0  the head: the newest entry, as a ledger.Proved, which includes all key changes
//	 N  the revocation in entry N, as a ledger.Proved
//	-1  evidence of a fork, as an evidence.Proof
//	-H  a restriction of a forked log, as a ledger.Proved; H is 2 plus the first 62 bits of the entry's SHA-256
//
// Package ledger defines restrictions. The histories of a log can differ in entry N, so the revocations of a forked log
// are listed under both numbers. Nodes that store a frozen log also compare its notices when they compare their logs.
//
// A notice replaces another only if its [Version] is higher. So a key change beats all that a thief has signed.
//
// The custodians of an author are the nodes closest to peers.LogKey. A lookup walks the DHT towards that key, and
// compares its notices with those of each node on the way. One lookup thus covers all images of an author:
//
//	notices  {"author":"bafk…","sum":"…"}    → {"list":{"0":{"rank":7},"5":{}},"log":{"rank":7}}
//	notices  {"author":"bafk…","want":[0,5]} → {"data":["BASE64","BASE64"]}
//
// sum is a hash of the sender's list, and the response has no list if it is the same. log is the responder's copy of
// the log. With "offer":true, a custodian first requests what it lacks from the sender. Authors and the holders of
// their images make such offers. So does a custodian that has had none for a while, as in Kademlia (Maymounkov and
// Mazières, 2002, section 2.5). A custodian also makes an offer within seconds to each node that has become one of the
// 20 closest in its routing table.
//
// An author never signs past a head, so a head whose entries are lost blocks her until she changes her keys. That
// would happen if she lost the machine with the only copy, and restored a backup. A head therefore enters the DHT only
// once another node than the signer has its entries. Custodians and holders take it from their own copy of the log,
// and the signer offers one that a peer has proved to it. A head that is a revocation, or has new keys, does not wait.
//
// A node that is not among the closest adds "far":true. Its answer does not confirm that there is no revocation.
//
// In a site without a network, an answer is only as recent as the file that brought the log. So requests and responses
// carry that [FileDate], as "file":{"size":7,"written":"…"}, and the receiver saves it and passes it on. The author's
// own node depends on no file, and answers "own":true instead. A node that expects outside peers sends them neither
// field, and ignores their dates.
//
// A node looks an author up at the first fetch of a release, for verify, when it comes online, and every 12 hours. A
// fetch waits at most 5 seconds for that. The node looks up its own author before the first signature after a start, a
// suspend or a time without peers.
//
// A node stores up to 2 MiB of restrictions for each author, about 700, and 24 MiB for all strangers. Those of authors
// whom the user trusts or fetches from never give way to strangers'. Beyond an author's limit, the node keeps those
// that concern its copy of the log, and then the newest. Private networks store only the notices of frozen logs,
// because their nodes keep all logs.
//
// The bucket store.Storage has all notices but heads without a key change:
//
//	notice/bafk…/5  -> the proof
//	custody/bafk…   -> empty; this node republishes the notices
//
// It also has the dates of files:
//
//	log-file/bafk…      -> the FileDate of the newest file that this node has imported
//	log-file/peer/bafk… -> the latest FileDate that a peer has reported
package notices
