// Package seed keeps track of the images that this node stores, and serves them to peers.
//
// From the bottom up: the [Inventory] lists the stored images in memory, [Content] reads and writes their blobs, [Gates]
// decides who may read those, and [LocalImages] keeps their records. [Tars] looks into layers. None of these uses the
// network. A [Seeder] announces and seeds an image as long as one of its releases is accepted.
//
// Packages publish and fetch add an image in two steps: they derive its torrents, and then register it.
//
// Announcements must not reveal whom the user trusts. A node prefers to keep the logs of trusted people, so announcing
// every stored log would name them. It announces only the logs of authors from whom the user has fetched an image, and
// never that of someone who only endorsed or shared one. Peers ask the image's holders for such a log (logs.go).
//
// The package uses these terms:
//
//   - A torrent map lists an image's blobs with their infohashes. The author signs its digest.
//   - A document is a manifest, an index or a config. On a full node, documents stay in the overflow, a bounded cache
//     in memory (overflow.go).
//   - A gate decides who may read a stored blob (gates.go). A release opens a blob only if the blob is public, or if
//     the author has proven that they have its bytes (proof.go).
//   - A subset is a multi-platform image that is stored for only some platforms. platform_manifests.go finds the layers
//     that they need, platform_selection.go chooses what a fetch downloads, and platform_subset.go keeps the record.
package seed
