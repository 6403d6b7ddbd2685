// Package mirror is the pull-through cache for other registries. A [Puller] checks a client's access, merges concurrent
// downloads of a blob, and gives package blobfetch the registry, the neighbours and the swarm as sources.
//
// Package tags resolves tags, and defines when a registry is in an outage. Package site talks to nearby nodes. Package
// pulled records the images that the cache has served. Package completion downloads the missing blobs of those images,
// and package copies spreads them to other nodes.
//
// If no neighbour has a layer of a released or shared image, a client's pull races the image's seeders against the
// registry. A fetch of a shared image does not race them.
//
// A node without disk space passes layers on through memory; memory_download.go lists their sources. It also keeps up
// to 64 MiB of manifests in memory, and serves them with the usual access checks. Neighbours follow a download through
// memory with the same messages as any other (package relay). Once such a layer is verified, the node links it: it
// records that containerd's copy belongs to the cache. So the layer counts as stored from the moment that containerd
// commits it.
//
// # Terms
//
//   - The parameter who is the requester, on whose behalf the node acts. See [access.Requester].
//   - A document is a manifest or an index.
//   - A neighbour is a node on the local network, or a member. A member is a node that has the secret of this node's
//     site. A mere neighbour is one that is not a member.
//   - An outsider is a requester that is neither a client of the local registry nor a member, such as a guest who pulls
//     over the internet.
//   - The swarm is the peers that seed an image which an author has released or shared. Package seeders finds them.
//     Authors whom the user has not named count only in an outage ([Puller.UsesStrangers]).
//   - An origin records where a blob's bytes came from, and whether that took a login. Package access decides from a
//     blob's origins who may read it. An open blob is one that its registry serves without a login.
//   - To prove a stored blob is to show that the registry would give the requester the same bytes. A proof adds an
//     origin. It usually compares a sample, which is two short ranges of a layer, and otherwise downloads the blob.
//   - A restricted repository is one that has needed a client's own login. Its registry must approve each request, even
//     for a cached blob. A waiver replaces a login while the registry is down (package tags).
//   - A permit tells members that the registry lets this node read a private blob, so that they send it (permit.go).
//   - A passed-on mirror is a registry mirror that the container engine used before, and that "dockchain setup" has
//     copied into the node's settings.
//   - An early start runs a container before its layers are downloaded. Package lazypull mounts those layers.
//   - The partial file holds the bytes of a blob while it is being downloaded.
//
// # Digests and repositories
//
// A manifest may be stored for another repository, or come from a peer that knows only its digest. So
// [Puller.CheckRepository] decides whether it may be used under a repository's name (puller_repository.go).
//
// # Signatures in an outage
//
// To verify an image, cosign lists its referrers and asks for tags that may not exist. So for each image, the node
// remembers the last answer of the referrers API, and the tags that cosign has found missing (referrers_upstream.go).
// It serves these answers only in an outage, and only to those who can pull the image. A list of referrers has an
// origin, as a blob has. The signatures themselves are ordinary cached images. [Puller.CacheSignatures] adds the
// signatures of pinned images, from the responses that package signatures has saved.
//
// # Logins
//
// Knowing a digest gives no access, because anyone can list a private layer's digest in a manifest of their own. So
// each blob has an origin. If that is lost, or a client requests the blob under another repository's name, that
// repository's registry must first prove it (proof.go).
//
// A blob that was downloaded with a login counts as private, even if it needed none. So a node with a login also
// requests each new manifest without it. If that works, the node downloads the layers anonymously. Otherwise the
// repository counts as private for an hour.
//
// For a permit, the registry must serve the node the manifest and one byte of the layer. If it refuses either, the
// permit is withdrawn, for pulls by tag and by digest.
//
// A passed-on mirror may hold a login of its own, so its bytes may be private. Outsiders get them only after the
// registry has shown that they are public (proof_mirrored.go). For Docker Hub, that check is cheap enough to let
// outsiders get manifests from the mirror (hub_mirror.go). Earlier versions may have marked a mirror's bytes as public,
// so the node asks the registry once about each of their marks (recheck.go).
//
// Layers that containerd had before the node was installed may be private, so the node serves them only after a sample
// has proved them. No sample can be taken in an outage, or of an uncompressed layer. The manifests and configs of such
// images come from the registry.
package mirror
