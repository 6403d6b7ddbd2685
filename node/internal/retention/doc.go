// Package retention decides which images stay on the disk.
//
//   - [Pinner] keeps pinned images, the newest releases of followed names, and replicas for peers.
//   - [Collector] deletes unused files, and evicts the least valuable images when space is short. It also drops the
//     node's copies of cached layers that containerd has.
//   - [Fetches] is the queue of background fetches.
//   - [Loads] schedules the loading of followed images into Docker. Package internal/loader does the work.
//   - [Donor] fills donated space with rare shared images, which are the first to be evicted.
//   - [Preheater] has the members of a site fetch images before a rollout.
//
// Three background fetches run at a time. If nobody has the image, a fetch is retried at least every ten minutes, and
// whenever a peer connects.
//
// The donor fetches one image at a time, and only while nothing else is being fetched or pulled. When its space is
// full, a rarer image replaces one that eight other nodes now hold. A single stranger or subnet can fill at most an
// eighth of the space.
//
// The services save their state in the bucket store.Storage:
//
//	pin/sha256:…      pinRecord
//	pinnames/sha256:… pinNames
//	follow/bafk…/app  followRecord
//	followtag/HOST/…  followRecord for a tag of another registry
//	platforms/KEY     the platforms of a pin or follow, unless it has all
//	load/KEY          loadRecord for a follow
//	lent/2f72…        the time at which a replica was accepted
//	spare/2f72…       donation
//	fetching/ID       storedFetch, from before the request is answered until a day after the fetch ends
//
// Package images uses the same bucket, for example for access times (used/) and proposed releases (proposed/).
package retention
