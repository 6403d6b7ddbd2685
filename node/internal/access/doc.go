// Package access decides who may read a blob. Blobs are stored by digest, and anybody can list any digest in a
// manifest, so neither a digest nor a manifest is a permission.
//
// An [Origin] says how this node came by a blob's bytes. Origins add up. A [Requester] says who asks: each listener and
// peer protocol makes one, and passes it on as an argument. [Decide] compares the two, and a [Gate] opens stored blobs
// accordingly. If no origin fits, the requester may give a proof: its registry supplies a sample of the bytes, or all
// of them. That adds an origin. [Origins] stores them, and converts the marks of earlier versions.
//
// # Clients with their own logins
//
// A registry decides which clients may read its private images, even if they are cached. [Approvals] has its answers.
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
// Only the names of restricted repositories are stored. Credentials live as long as their requests and downloads.
// Only the last accepted one of a repository that opens in an outage stays in memory, for the probes of package tags.
package access
