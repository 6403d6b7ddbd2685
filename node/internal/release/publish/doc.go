// Package publish turns images into signed releases.
//
// Start reading at [Publisher.Publish]. It imports an image, has package seed derive its torrents, and signs and
// announces the release. A publication is the log entries of one publish, with their content (publication.go). Besides
// the release, it can have documents, such as a README, and referrers, such as signatures and SBOMs (referrers.go).
//
// A keeper is a node that stores and seeds an author's releases. If the author has one, the Publisher uploads the
// content before it signs. [Receiver] is the keeper's end of that upload.
package publish
