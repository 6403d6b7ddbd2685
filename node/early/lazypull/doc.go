// Package lazypull lets podman and containerd run an image before its layers have been downloaded.
//
// When podman requests a manifest, [Starter.Prepare] downloads what is needed to mount the layers: the file indexes
// that the author signed, and the info dicts that verify each piece. The mount service (package node/early/mounts),
// which runs as root, mounts the layers and lists them in an image store, so that podman skips them. Meanwhile the
// image is fetched as usual.
//
//	podman > registry > Starter.Prepare > Starter.SyncMounts > mounts: EROFS, layers.json
//	container > mounts: FUSE > Starter.ReadPiece > downloader > the blob's download, or a holder > the file of pieces
//
// A compressed layer is mounted as its tar (unpack.go). For a gzip or plain layer, a read asks for a range of the blob
// (range_read.go), which becomes part of the layer's download. The holder's resume points say which range
// (resume_points.go). A member or the registry sends it, or any holder of a release (block_download.go). The rest of the
// download yields meanwhile (transfers.ReadPriority).
//
// In these cases, a holder sends the piece of the tar itself (wire.go):
//
//   - The layer is zstd, or the holder sends no resume points.
//   - It is a plain layer of a release, whose pieces are the swarm's too.
//   - The range is late, or does not yield the signed piece.
//   - Several nodes start the layer at the same time. They relay its first pieces to each other (referral.go).
//
// containerd asks for layers through the snapshotter instead (containerd.go). It can also start images of other
// registries, on the signed word of a member of the site. That is decided for each layer (upstream.go); containerd
// downloads the others, the ordinary layers.
//
// The package keeps these keys in the bucket store.Storage:
//
//	mounted/sha256:LAYER/ID  layer: a mounted layer, under its ID
//	loop-held/sha256:LAYER   leftover: an unmounted layer that containers still read
//	false-claim/PEER/DIGEST  FalseClaim: the proof against a member
//	order/sha256:BLOB        the read order: the pieces of a layer that a container read at startup (read_order.go)
//
// A layer's index and info dict are stored as blobs until the layer is complete.
//
// # Unverified layers
//
// Clients reuse layers, and until a layer is complete only its author vouches for it. A stranger could thus put her
// files into somebody else's image. So strangers' images do not start early, and another author's image with that
// layer waits. With podman it need not wait if both authors signed the same piece hashes. Nothing can mount an image
// under a signature rule while one of its layers is unverified. A pull on top of an incomplete layer also waits if one
// of its tars leaves out directories, which it inherits.
//
// A member's claim covers a layer's digest, diff ID, index and piece hashes, and is checked against the complete layer.
// Members index plain tars, gzip, eStargz, zstd and zstd:chunked as they cache them, and older layers after the first
// request. An ordinary layer below large mountable ones gets ten seconds. After that, containerd downloads those above
// it too, until it has arrived.
//
// For an image behind a login, the node saves the registry's consent, never the login. Within login_valid, the download
// can finish from members, also after a restart.
//
// # Disk and traffic
//
// Space for the whole image is reserved before it starts. A compressed layer is fetched as it is, so that the node can
// pass it on. For containerd, the mount service makes and verifies the tar (verdictOn). podman reads the node's own tar,
// which is deleted a minute or two after podman rmi, and stores only a top layer below 32 MiB itself.
//
// While a container waits for a read, all arriving images pause, or slow down if they come from a registry. Other nodes
// prefetch by a layer's read order, also for another image.
//
// A holder unpacks a gzip layer once, to find the places where unpacking can resume, and keeps them in chunks/tars. Of
// a zstd layer it keeps a seekable copy, which counts against the quota and is evicted with its image. A node that has
// started a layer early keeps its holder's description instead (adoption.go).
package lazypull
