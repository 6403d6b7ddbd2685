// Package retention decides which images stay on the disk.
//
//   - [Pinner] keeps pinned images, the releases of followed names, and replicas for peers.
//   - [Collector] deletes unused files, and evicts the least valuable images when space is short. It also drops the
//     node's copies of cached layers that containerd has.
//   - [Fetches] is the queue of background fetches.
//   - [Loads] schedules the loading of followed images into Docker. Package internal/loader does the work.
//
// Package donation fills donated space with rare shared images, which are the first to be evicted.
//
// Three background fetches run at a time. If nobody has the image, a fetch is retried at least every ten minutes, and
// whenever a peer connects.
//
// The services save their state in the bucket store.Storage:
//
//	pin/sha256:…      pinRecord
//	pinnames/sha256:… pinNames
//	follow/bafk…/app  followRecord
//	followtag/HOST/…  followRecord for a tag of another registry
//	followset/bafk…/* followRecord for a pattern
//	copied/2f72…      another node holds this release of the user's
//	confirmed/2f72…   the keeper has stored this release of a gateway that has no key for CI
//	platforms/KEY     the platforms of a pin or follow, unless it has all
//	load/KEY          loadRecord for a follow
//	lent/2f72…        the time at which a replica was accepted
//	fetching/ID       storedFetch, from before the request is answered until a day after the fetch ends
//
// Packages seed and publish use the same bucket, such as for access times (used/) and proposed releases (proposed/).
//
// # The wanted set
//
// The pure function wantedImages maps pins, follow rules, replicas and the authors' logs to the images that the node
// should have, with their referrers. The set is not saved: each collection computes it before it evicts anything. One
// loop, keepWanted, hands the missing images to [Fetches], where they have three slots of their own. Periodic checks
// find lost files and READMEs, and count the holders of pins and of the user's releases.
//
// A publish through a keeper applies the same function to an excerpt of the log, so its cost does not grow with the
// log. The result only protects more images. An image leaves the set only when the whole set is computed.
//
// A replaced release is a valid one whose tag has moved on, and that a pattern without a limit matches. It is not wanted,
// so nothing fetches it. But it is evicted last, and never for content that is only cached.
//
// # Eviction
//
// Eviction sorts images by evictionClass, and then by their last use. Every read is a use, also a neighbour's, so the
// last copy among neighbours goes last. Reads by guests, BitTorrent clients and other strangers count as a week old, so
// that they cannot push out the user's images. A fetch or a preheat takes an image out of donated space; an upload does
// not. An index, its platforms and up to 32 MiB of their cached signatures are one image. Reading a common layer counts
// only for the most recently used image that has it.
//
// Files in use stay until their command, push or early start ends, or the node stops. A pull protects its image until
// the client has all layers, or has sent no request for 30 seconds. Against a removal by the user, that is one second;
// the rest of the pull then comes from members or the registry.
//
// Times of use are saved every 15 minutes and at shutdown, like the scores of peers. A crash loses the later ones.
//
// # Layers that containerd has
//
// The node drops its copy of a cached layer once that was unused for StorageConfig.Settle, and as long again for each
// GB. If containerd then discards the layer during a long pull, the node copies it back. A restart of the node in that
// time can lose the layer. If containerd removes the image, running transfers finish, and later ones use other sources.
//
// After the first such drop, and until containerd discards a layer, unsynced copies are dropped without that wait. They
// then never reach the disk.
//
// The node keeps its own manifests, configs and layers under 128 KiB, and all of releases, of further networks, and of
// pushed, pinned and shared images.
//
// # Followed images
//
// Tags of other registries are polled with HEAD requests, which Docker Hub does not count, and rate limits are obeyed.
// In a site, one member asks for all, unless the image needs a login.
//
// Each network has its own queue of loads, and runs one at a time. A load that lacks space is checked again every
// minute. With the containerd image store, that space is on containerd's disk. A replaced release that a container or
// another tag uses stays in Docker, and its removal is tried again after the next load.
package retention
