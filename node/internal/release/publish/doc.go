// Package publish turns images into signed releases.
//
// Start reading at [Publisher.Publish]. It imports an image, has package seed derive its torrents, and signs and
// announces the release. A publication is the log entries of one publish, with their content (publication.go). Besides
// the release, it can have documents, such as a README, and referrers, such as signatures and SBOMs (referrers.go).
//
// A keeper is a node that stores and seeds an author's releases. If the author has one, the Publisher uploads the
// content before it signs. [Receiver] is the keeper's end of that upload.
//
// To promote is to release a released image under another name. Its signed torrents are used again, so its layers can
// stay at the keeper. All other torrents are derived from bytes that this node has read (earlier_releases.go).
package publish
