// Package trustpolicy says whether an image may be used here, by the user's own rules and by what became of
// it where it ran.
//
// [Approver] says whether an image may be used here, by the rules of this node's user
// (package people): whose signatures it needs, and who made them. It is asked where images
// come in to be used, by pulls, fetches and verify. Gossip, seeding and what was pushed here
// do not ask it, so a strict node still relays.
//
// A signature is a release, by its publisher; an endorsement or another signature in the log
// of somebody trusted (ledger.ImageSignature); an OpenPGP signature in whoever's log; or, of
// an image of another registry, one of cosign that this registry has. Each is for one
// repository and one digest. A release also signs its digest in a namespace of another registry
// that names its author.
//
// [Verifier] tells whether images may be used that somebody has: releases by their
// names and links, and images wherever they are, by what their bytes hash to.
//
// An image has many digests: docker save and docker push write two manifests for one, and
// compress layers or not. Its config has the digests of what is in the layers. So two images
// are one if they have one config, and the bytes are what it says.
//
// [Rater] tells how well images stand with this node's user, from 0 to 100, by what
// became of them: on her own machines, and on those of people whom she trusts, or for whose
// judgement these vouch. Nobody else counts, however many there are. What they say stands in
// their logs: endorsements, reports (ledger.Report) and judgements (ledger.Judgement). The formula
// is in package runs.
//
// A standing belongs to an author's repository, so an update keeps it. What another author
// releases, be it the same bytes, stands by itself; a repository that was given away begins anew,
// and one whose author signed two histories has none. Images of other registries stand by their
// repository there, HOST/REPO; who shares them says nothing by that.
//
// What is kept stands in the bucket store.Standing:
//
//	order            -> 32 random bytes: by these equal answers of a search are in an order of this node's own
//	ran/sha256:9a6b… -> AUTHOR-ID/REPO: as whose image something ran here
//	named/sha256:9a6b… -> HOST/REPO: the first name in another registry by which it did
//	share            -> sharing: whether everybody is told what runs here
package trustpolicy
