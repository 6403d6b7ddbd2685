// Package retention decides which images stay on the disk.
//
//   - [Pinner] keeps pinned images, the releases of followed names, and replicas for peers.
//   - [Collector] deletes unused files, and evicts the least valuable images when space is short. It also drops the
//     node's copies of cached layers that containerd has.
//   - [Fetches] is the queue of background fetches.
//   - [Loads] schedules the loading of followed images into Docker. Package node/upkeep/loader does the work.
//
// Package donation fills donated space with rare shared images, which are the first to be evicted.
//
// Three background fetches run at a time. If no peer has the image, a fetch is retried at least every ten minutes, and
// sooner when a peer connects.
//
// # Terms
//
//   - An image is identified by the digest of its root, which is its manifest or index. Its files are the blobs in the
//     node's blob store. The user is the node's owner, and "here" means stored on this node.
//   - A release is an entry in an author's signed log that binds REPO:TAG to an image. A tag's current release is its
//     latest one.
//   - A seeded image has a torrent, and is identified by its infohash too. Its torrent map is a blob that lists its
//     files. Names in the code call it local or held. An upstream image was pulled from another registry into the
//     node's cache. Names in the code call it pulled, cached or third-party. An author can share an upstream image,
//     which gives it a torrent.
//   - A referrer is a signature, an SBOM or a similar artifact that describes another image, its subject. Authors
//     release referrers under tags such as sha256-HEX.sig, where HEX is from the subject's digest.
//   - A pin keeps one image on the disk. Following a repository or a tag keeps its newest image, by moving a pin to
//     each new one. A pattern, such as alice/*, follows many tags, and keeps their images without pins. It may have a
//     limit, which keeps only the newest tags. A follow rule is a followed name or pattern of an author; see
//     followRule. Follow rules are unrelated to the trust rules, which say what signatures an image needs.
//   - To evict an image is to delete it to free space. A protected image is never evicted. The node protects the images
//     that the user pinned, follows or shares. It also protects her own releases, unless they are revoked or are a
//     gateway's cache.
//   - A collection is one run of the garbage collector. It first marks the files in use, which form the live set.
//   - A lease keeps an image or a file from being deleted while an operation, such as a pull, uses it.
//   - A holder is a node that has an image. A replica is an image that this node stores because a peer found too few
//     holders. Replicas use lent space (StorageConfig.Lend). Donated space (StorageConfig.ShareRoom) is separate: the
//     node itself chooses the images for it.
//   - A keeper is a node that follows an author's repositories, and stores each release before the author's publish
//     command succeeds. An upload is the set of images that a publish sends to it. This node may be a keeper for
//     others, and the user may have a keeper of her own.
//   - A gateway is a node that publishes the images that CI jobs push to its local registry. Once its keeper has
//     confirmed a release, the gateway's own copy is only cache. So are its pushes that have neither a tag nor a
//     release; see untaggedPush.
//   - A site is a group of nodes, its members, that share one cache of other registries. Neighbours are nodes on the
//     same local network.
//   - A load makes Docker pull a followed image from the node. The loader is the program that talks to Docker for that.
//   - A check is a periodic task for a kept image, such as counting its holders; see the type check.
//
// # Saved state
//
// The services save their state in the bucket store.Storage:
//
//	pin/sha256:…      pinRecord
//	pinnames/sha256:… pinNames
//	follow/bafk…/app  followRecord
//	followtag/HOST/…  followRecord for a tag of another registry
//	followset/bafk…/* followRecord for a pattern
//	copied/2f72…      a release of the user's that another node holds
//	confirmed/2f72…   a gateway's release that its keeper has stored; see confirmedKey
//	platforms/KEY     the platforms of a pin or follow, unless it has all
//	immutable/KEY     marks a followed pattern whose tags are immutable
//	load/KEY          loadRecord for a follow
//	lent/2f72…        the time at which a replica was accepted
//	fetching/ID       storedFetch, from before the request is answered until a day after the fetch ends
//
// Packages seed and publish use the same bucket, such as for access times (used/) and proposed releases (proposed/).
//
// pinRecord and followRecord are decoded strictly, so a new field would keep users from going back to the previous
// version. Further data about a pin or follow therefore has a key of its own, such as pinnames/ and load/.
//
// # The wanted set
//
// The wanted set holds the images that the node should have, with their referrers. The pure function wantedImages
// computes it from the pins, follow rules, replicas and authors' logs. The set is not saved: each collection computes
// it before it evicts anything. One loop, keepWanted, passes the missing images to [Fetches], which downloads three of
// them at a time in addition to the user's fetches. Checks find lost files and missing READMEs, and count the holders
// of pinned images and of the user's releases.
//
// Computing the whole set takes longer as the logs grow, so a keeper does not do it for each publish. It applies
// wantedImages to an excerpt instead: the few releases that decide whether the uploaded images are kept. That result
// can only protect more images. An image leaves the set only when the whole set is computed again. Above 2,000 images,
// a status request likewise reports the last result plus the uploads since. An image that a newer one has displaced
// counts until then (kept_tally.go).
//
// When an author moves a tag to a new image, the old image leaves the wanted set. It becomes a replaced release if it
// is not revoked, and a pattern without a limit matches its tag. Nothing fetches a replaced release. But one that is
// stored is evicted last, and never to free space for content that is only cached.
//
// The referrers of a release that the user has only fetched are not in the set. [UserPulls] downloads them once, as
// cached images.
//
// # Eviction
//
// Eviction sorts images by evictionClass, and then by their last use. These rules decide what counts as a use:
//
//   - Every read is a use, even a neighbour's. If only one node among neighbours still has an image, their reads make
//     it the last to be evicted there.
//   - Reads by guests, BitTorrent clients and other strangers count as a week old, so that they cannot push out the
//     user's images.
//   - An image in donated space becomes an ordinary one when the user fetches or preheats it. Sending it to a peer does
//     not have that effect.
//   - An index, its platforms and up to 32 MiB of their cached signatures are used and evicted as one image. The code
//     calls the index their parent, and them its children.
//   - Reading a layer that several images contain counts only for the most recently used of them.
//
// If the node uses containerd's store, eviction may only trim an upstream image. The image then loses the node's copies
// of its large layers, but keeps its records, manifests and config.
//
// Evicting images for a push that cannot fit would lose them and gain nothing, so the node evicts none. At a gateway,
// every build leaves untagged pushes behind, which nobody deletes. They count as cache there, and a platform that
// waits for its merge is evicted last (gateway_untagged.go).
//
// Leased files stay until the command, push or early start that uses them ends, or the node stops. A pull leases its
// image until the client has all layers, or has sent no request for 30 seconds. A removal by the user waits for only
// one second of silence. If the pull was not over, it gets the remaining layers from members of the site or from the
// registry.
//
// Times of use are saved every 15 minutes and at shutdown, like the scores of peers. A crash loses the later ones.
//
// # Layers that containerd has
//
// A layer that containerd pulls through the node is on the disk twice. The node can serve it from containerd's store,
// so it drops its own copy and records a link to containerd's. It first waits until the layer has been unused for
// StorageConfig.Settle, and as long again for each GB of the image, because containerd may discard layers after
// unpacking them. If containerd still discards the layer later in a long pull, the node copies it back. A restart of
// the node in that time can lose the layer. If containerd removes the image, running transfers finish, and later ones
// use other sources.
//
// After the first such drop, the node assumes that containerd keeps its layers, until it sees one discarded. Meanwhile
// it drops unsynced copies, which are not yet flushed to the disk, without waiting. They then never reach the disk.
//
// The node always keeps its own copies of manifests, configs and layers under 128 KiB. It also keeps all layers of
// releases, of images in its secondary networks, and of pushed, pinned and shared images.
//
// containerd writes to the disk without asking the node. So during its pulls, the node checks the free space four
// times a second (storage_watch.go). If space is short, it first drops the layers that containerd has too, which costs
// the cache nothing.
//
// Even on a nearly full disk, the node needs its own copy of an image's manifest and config. So tags and blobs of up
// to 1 MiB may use a reserve, also if less than StorageConfig.KeepFree is left. The reserve is the least of 64 MB,
// 0.5% of the disk and a sixteenth of the quota.
//
// # Followed images
//
// The node polls followed tags of other registries with HEAD requests, which do not count against Docker Hub's pull
// limit. It obeys a registry's rate limits. In a site, one member asks the registry on behalf of all, unless the image
// needs a login.
//
// Each network that the node has joined has its own queue of loads, and runs one load at a time. A load can fail, for
// example while Docker is stopped. It is then retried after a minute, and the delay doubles up to an hour. If Docker's
// disk lacks space for a load, the load is tried again every minute. With Docker's containerd image store, the disk
// that counts is containerd's. After a load, the loader removes the previous image from Docker, if it had put it
// there. If a container or another tag still uses it, it stays, and its removal is tried again after the next load.
package retention
