// Package ledger implements one signed, append-only RFC 6962 Merkle log per author. It defines the
// entries, checkpoints and proofs, and decides whether published content may be accepted.
//
// This folder holds the formats and proofs of logs, which work without a node. Storing and replicating logs belongs in
// node/store and node/author. Start with the entry format below.
//
// # Author
//
// An author is the hash of the first entry of its log: a CIDv1 in lower-case
// base32 of (raw, sha2-256, exact bytes of leaf 0), "bafkrei…", 59 characters.
// There is no registrar: whoever has leaf 0 can check the name.
//
// # Entry
//
// A leaf is the exact bytes of a DSSE envelope
// (https://github.com/secure-systems-lab/dsse) around an in-toto Statement v1
// (https://github.com/in-toto/attestation), at most 65,535 bytes:
//
//	{"payloadType":"application/vnd.in-toto+json","payload":"eyJfdHlwZ…","signatures":[
//	  {"keyid":"<64 hex>","sig":"<base64 of 64 bytes>"}]}
//
// The payload, with line breaks added for reading, is:
//
//	{"_type":"https://in-toto.io/Statement/v1",
//	 "subject":[{"name":"bafkrei…/app:1.0","digest":{"sha256":"…"}}],
//	 "predicateType":"https://github.com/dockchains/dockchain/release/v1",
//	 "predicate":{"author":"bafkrei…","seq":1,"state":"<base64 of 32 bytes>","repo":"app","tag":"1.0",
//	  "image":{"mediaType":"…","digest":"sha256:…","size":525},"size":130031,
//	  "infohash":"<40 hex>","torrents":{"mediaType":"…","digest":"sha256:…","size":310},
//	  "layers":1,"title":"…","description":"…","labels":{"k":"v"},
//	  "platforms":["linux/amd64"],"created":"2026-01-02T15:04:05Z"}}
//
// Signatures are Ed25519 over the DSSE pre-authentication encoding; keyid is
// the fingerprint of the key, hex(sha256(0x01 || public key)).
//
// JSON has exactly one accepted spelling: no white space, members in the order
// shown, optional members left out when empty, map keys sorted by their bytes,
// strings in UTF-8 with no escapes but \" \\ and \n, integers in decimal. The
// decoder takes nothing else, so that encode(decode(x)) == x, and unknown,
// repeated or reordered members cannot exist. A base64 is the standard one,
// padded, with zero padding bits.
//
// Every predicate except the inception (entry 0) starts with "author", "seq" and "state". The first
// two bind the entry to a log and an index, which prevents replay. "state" is the state root after
// the entry (see State). Predicates of unknown types are stored and proven like any other, but do
// not change the state. Besides release, these types are known, all under
// https://github.com/dockchains/dockchain/…/v1:
//
//	inception  "network":"public", <keys>, "work":{"bits":22,"nonce":123}, "state":"…"
//	rotate     <keys>
//	recover    <keys>, "voidFrom":7
//	retire     <keys> without next
//	revoke     "digest":"sha256:…" or "key":"<fingerprint>" or "repo":"app","tag":"1.0", "lastValid":3, "reason":"…"
//	endorse    "of":"bafkrei…", "repo":"app", "digest":"sha256:…", "role":"builder", "comment":"…"
//	attest     "name":"app", "subject":"sha256:…", "predicateType":"https://…", "predicate":"{…}" or "content":{…descriptor…}
//	transfer   "repo":"app", "to":"bafkrei…"
//	accept     "repo":"app", "from":"bafkrei…", "transfer":12
//	vouch      "for":"bafkrei…", "expires":"2027-01-02T03:04:05Z"
//
// where <keys> is
//
//	"keys":["<base64 of 0x01 || public key>"],"threshold":1,"next":["<fingerprint>"],"nextThreshold":1
//
// The subject identifies what the statement is about: keys, an image, an author (by the hash of the
// inception), or a revoked tag (by the SHA-256 of its name).
//
// # Keys
//
// Keys change by pre-rotation (as in KERI, arXiv:1907.02143). Every key event (inception, rotate,
// recover or retire) commits to the fingerprints of the next keys, which stay unused until the next
// key event. A rotate, recover or retire is signed by at least threshold of its new keys, including
// at least nextThreshold of the pre-committed ones. A thief of the current keys therefore cannot
// change the keys. Every other entry, and every checkpoint, is signed by at least threshold of the
// keys from the latest key event. Entries carry no other signatures.
//
// A key event also resolves forks. The history that rotates to the pre-committed keys wins,
// regardless of length, and replaces the other from the point of divergence. The other history is
// void, and its checkpoints prove nothing against the author. Until such a key event appears, a
// forked log is frozen: only the common prefix is valid. Two conflicting key events freeze the log
// permanently.
//
// A recover also voids the entries from voidFrom up to itself, which must all follow the previous
// key event. If voidFrom is its own index, it voids nothing. A log has at most 16 recovers. No
// entry may follow a retire. The total size of the key events is limited, so that they fit into a
// proof along with the largest entry: 278 rotations of one key, or 86 of sixteen keys.
//
// # State
//
// A proof that an entry is in a log does not show whether a later entry replaced or revoked it. So each entry commits
// to the state after it, and "the latest, and not revoked" needs only a small proof ([Current]). Applying the entries
// of a log in order yields a key-value map. "state" in an entry is the root of the map's sparse Merkle tree (package
// statemap) after that entry. The keys and values are
//
//	keys                    {"keys":[…],"threshold":1,"next":[…],"nextThreshold":1,"events":[0,5],"void":[[3,5]],"spent":7040}
//	tag/app:1.0             {"digest":"sha256:…","infohash":"<40 hex>","index":1}
//	repo/app                {"is":"owned","index":1}
//	                        {"is":"transferred","to":"bafkrei…","index":4}
//	                        {"is":"accepted","from":"bafkrei…","transfer":12,"index":9}
//	revoked/digest/sha256:… {"index":6,"lastValid":3}
//	revoked/key/<64 hex>    {"index":6,"lastValid":3}
//	revoked/tag/app:1.0     {"index":6,"lastValid":3}
//	retired                 {"index":11}
//
// where index identifies the entry that set the value. A revocation affects entries after
// lastValid; a tag revocation affects only those before its own index. In keys, events lists the
// indexes of the key events, and void the half-open ranges of voided entries. spent is the size
// budget used by key events: 3000 per event, 420 per key and 100 per next key.
//
// Statements that the author was not entitled to make have no effect: a release into a transferred
// repository, a transfer of a repository that is neither owned nor accepted, a second accept, or a
// key revocation that would leave too few keys. A repeated revocation keeps the lower lastValid.
// Revoking a current key removes it from keys.
//
// Every node that has the preceding entries rejects an entry with a wrong state root. Such an entry
// proves that its author broke the rules, and freezes the log.
//
// # Replaced releases
//
// A release is replaced once its tag is released again. It stays valid for requests by digest or
// infohash. But the revocation of a tag also covers the repository's replaced releases of the image
// that the tag has at that entry, unless lastValid spares them or the tag's own release. So a version
// does not survive its revocation because it once was "latest". This follows from the entries and is
// not part of the state, so a proof without the log cannot show it.
//
// # Restrictions
//
// A restriction is an entry that takes something away: a revocation, a recover that voids entries,
// a release or transfer that moves a tag, a member's removal, a withdrawal, or the end of a claim.
// It counts even where it is not part of the state: in each history of a frozen log, and where only
// its proof has arrived. There it grants nothing, so a moved tag names no image at all. A freeze
// thus never turns a refusal into an acceptance. A history that a key event has superseded counts
// for nothing.
//
// # Checkpoint
//
// A C2SP checkpoint (https://c2sp.org/tlog-checkpoint), which is a signed note
// (https://c2sp.org/signed-note) with Ed25519 signatures of type 0x01 whose key
// name is the origin:
//
//	public/l/bafkrei…
//	2
//	CsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I=
//
//	— public/l/bafkrei… Az3grlgtzPICa5OS8npVmf1Myq/5IZniMp+ZJurmRDeO…
//
// Signatures by keys that are not the author's are ignored, as the note
// specification demands: witnesses put theirs there.
//
// # Proved entry
//
// A proved entry is an entry with everything needed to verify it without the log. It is used in
// gossip, the DHT and responses, has at most 1,104 KiB, and uses the same canonical JSON:
//
//	{"inception":{…leaf 0…},"keyEvents":[{"entry":{…leaf…},"index":5,"proof":[…]}],
//	 "entry":{…leaf…},"index":1,"checkpoint":"public/l/…\n","proof":["<base64 of 32 bytes>"]}
//
// keyEvents lists the key events under the checkpoint, except the inception and the entry itself,
// and is omitted if empty. A Latest uses the state root of the last entry to prove that a release
// is the latest of its tag and is not revoked.
package ledger
