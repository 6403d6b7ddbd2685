// Package mirror is the pull-through cache for other registries. A [Puller] checks a client's access, merges concurrent
// downloads of a blob, and gives package blobfetch the registry, the neighbours and the swarm as sources.
//
// Package tags resolves its tags and defines outages. Package site defines neighbours and members, and reaches them.
// Package pulled records what it has served. Packages completion and copies make its images whole, and spread them.
//
// If no neighbour has a released or shared layer, a pull races its seeders against the registry. A fetch of a shared
// image does not.
//
// A node without space passes layers on through memory; memory_download.go lists their sources. Manifests get another
// 64 MiB, with the usual access checks.
//
// Neighbours follow a download through memory with the same messages as any other (package relay). The node links a
// verified layer at once, so it counts as stored from the moment that containerd commits it.
//
// # Signatures in an outage
//
// The last answer of the referrers API is remembered for each image, with the tags that cosign has found missing
// (referrers_upstream.go). It is served only in an outage, and only to those who can pull the image. A list has an
// origin, as a blob has. The signatures themselves are ordinary cached images. [Puller.CacheSignatures] adds those of
// pins, from the responses that package signatures has saved.
//
// # Logins
//
// A node with a login also requests each new manifest without it. If that works, it downloads the layers anonymously.
// Otherwise the repository counts as private for an hour. A permit needs the manifest and one byte of each layer from
// the registry. A refusal of either withdraws it, by tag and by digest.
//
// A mirror that "dockchain setup" has passed on may hold a login of its own. proof_mirrored.go checks its bytes for
// outsiders, and hub_mirror.go lets them use a mirror of Docker Hub.
//
// Layers that containerd had before the node came may be private, so they need a sample. None can be taken in an
// outage, or of an uncompressed layer. The manifests and configs of such images come from the registry.
package mirror
