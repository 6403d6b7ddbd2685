// Package access decides who may read a blob. Blobs are stored by digest, and anybody can list any digest in a
// manifest, so neither a digest nor a manifest is a permission.
//
// An [Origin] records where this node got a blob's bytes, and which credentials that took. A blob can have several
// origins, and one that fits is enough. A [Requester] says who asks: each listener and peer protocol makes one, and
// passes it on as an argument. [Decide] compares the two, and a [Gate] opens stored blobs accordingly. If no origin
// fits, the requester may give a proof: the registry that it names supplies a sample of the bytes, or all of them. That
// adds an origin. [Origins] stores the origins, and converts the marks that earlier versions kept instead (marks.go).
// If an earlier version has opened a blob to outsiders, its registry is asked once more (recheck.go).
//
// A member is a node that has the same site secret as this one. A permit is a member's claim that a registry lets it
// read a private image. A waiver lets members and local clients read a private blob without a login while its registry
// is down (see package tags). A passed-on mirror is one that "dockchain setup" found in the machine's settings, and
// passed on to the node.
//
// # Clients with their own logins
//
// A registry decides which clients may read its private images, even if they are cached. Its consent for one login and
// one digest is called an approval. [Approvals] remembers them.
//
// The node relays the registry's challenge, and passes the client's answer back to that registry:
//
//	client                       node                         registry
//	HEAD manifests/1.0        →  HEAD, with no login       →  401, WWW-Authenticate
//	                          ←  401, WWW-Authenticate
//	HEAD, with Authorization  →  HEAD, with Authorization  →  200
//	GET blobs/sha256:…        →  GET one byte of it        →  206
//	                          ←  the blob, from any source
//
// A repository that needed a client's login becomes restricted. From then on, the registry is asked about every
// manifest and blob of it, for every caller. While the registry is down, a login may read only what the registry has
// recently let the same login read. That needs the same password, or the same token before it expires. A token without
// a readable expiry counts for a minute. A refusal by the registry, or a restart of the node, ends this access.
//
// The restriction ends when the registry serves a manifest without a login. Earlier images keep their private origins.
//
// Only the names of restricted repositories are stored on disk. A client's credentials live as long as its requests and
// downloads, with one exception. If a repository can get waivers, the last login that its registry accepted stays in
// memory, because package tags needs it to probe for an outage.
package access
