// Package trustpolicy enforces the user's signature rules on images, verifies local images, and scores images by how
// well they have run.
//
// [Approver] applies the user's rules (package people), which say whose signatures an image needs. Pulls, fetches and
// verify consult it. Gossip, seeding and local pushes do not, so a strict node still relays.
//
// A signature is any of: the publisher's release; an endorsement or ledger.ImageSignature in a trusted person's log;
// an OpenPGP signature in any log; or a cosign signature attached to the image. Each covers one repository and one
// digest. A release also counts as a signature on the same digest in an upstream namespace that its author has proved
// to own.
//
// Both of cosign's formats count: the tag sha256-….sig, and bundles that refer to the image, whether or not the
// registry lists referrers. The tag's format names a repository, which must match unless an author published the
// signature with a release. A bundle names only the digest, and counts if the image's registry has it. The registry is
// asked at each pull. One that hangs for 4 seconds is skipped for a minute. At most 10,000 referrers are read; beyond
// that, the signatures found so far count, and a refusal says that there may be others.
//
// [Verifier] checks images that the user already has: releases by name or magnet link, and images in other places by
// hashing their content. [VerifyOffline] checks a file without a node, with the signatures in a proof.
//
// One image can have many digests, because docker save and docker push write different manifests and may compress the
// layers. The config lists the digests of the uncompressed layers. So two images are the same if they have the same
// config and their layers match it.
//
// [Rater] computes an image's standing, a score from 0 to 100. It uses runs on the user's machines, and statements by
// trusted people and by those whose judgement they vouch for. Nobody else counts, however many there are. The
// statements are log entries: endorsements, ledger.Report and ledger.Judgement. The formula is in package runs.
//
// A standing belongs to an author's repository, so new versions inherit it. Another author's release of the same bytes
// is scored separately. A transferred repository starts over, and one whose author forked their log has no standing.
// Upstream images are scored by HOST/REPO; sharing an image does not affect its score.
//
// A report counts for a year, and an endorsement as half a clean month. Publishers' opinions of their own images never
// count, even under a registry's name. Local runs count for the first upstream name that an image ran under, once
// somebody shares it under that name. Each node breaks ties in its own order, so nobody can choose a place.
//
// A report says on how many days of four weeks an image ran, but not on which. So the node cannot tell whether two
// reports by one person overlap. It adds them up, to at most 28 days in four weeks (standings_days.go).
//
// Reports are also in the DHT under the image's infohash, where only each author can write. So a new node with the same
// trust.toml and one magnet link shows the same standing.
//
// The bucket store.Standing holds:
//
//	order              -> 32 random bytes that break ties between search results
//	ran/sha256:9a6b…   -> AUTHOR-ID/REPO that local runs of the image are credited to
//	named/sha256:9a6b… -> HOST/REPO, the first upstream name under which the image ran
//	share              -> reportState: whether run reports are published
package trustpolicy
