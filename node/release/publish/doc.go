// Package publish turns images into signed releases. A release is an entry in its author's log that binds a name and
// tag to an image. It is valid until it is revoked.
//
// Start reading at [Publisher.Publish]. It imports an image, has package seed derive its torrents, and signs and
// announces the release. The release names a torrent map, a blob that lists the image's blobs and their torrents.
//
// A publication is the log entries of one publish, with their content (publication.go). Besides the release, it can
// have attached documents, such as a README, and referrers, such as signatures and SBOMs (referrers.go). The subject of
// a referrer is the manifest that it refers to. In names such as fetchDocuments and documentsOf, "documents" means an
// image's own manifests and indexes instead.
//
// A keeper is a node that stores and seeds an author's releases. If the author has one, the Publisher uploads the
// content before it signs. [Receiver] is the keeper's end of that upload.
//
// A job is a short-lived node that has only a key for CI, and publishes through a keeper. It may leave the author's log
// at the keeper, and ask for proofs of just the entries that it needs (proofs.go).
//
// To promote is to release a released image under another name. Its signed torrents are used again, so its layers can
// stay at the keeper. All other torrents are derived from bytes that this node has read (earlier_releases.go).
//
// A lease protects blobs from garbage collection while a publish needs them. A proposal is a release that still needs
// the signatures of other key holders before it can enter the log (proposals.go).
package publish
