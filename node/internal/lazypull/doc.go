// Package lazypull lets podman and containerd run an image before its layers have been downloaded.
//
// When podman requests a manifest, [Starter.Prepare] downloads what is needed to mount the layers: the file indexes
// that the author signed, and the info dicts that verify each piece. The mount service (package internal/mounts),
// which runs as root, mounts the layers and lists them in an image store, so that podman skips them. Meanwhile the
// image is fetched as usual.
//
//	podman > registry > Starter.Prepare > Starter.SyncMounts > mounts: EROFS, layers.json
//	container > mounts: FUSE > Starter.ReadPiece > downloader > a holder's Starter.ServeStream > the partial file
//
// The swarm chooses its own piece order. A piece that a container waits for therefore arrives over a separate stream
// (wire.go), and the fetch yields meanwhile (transfers.ReadPriority). Nodes that start an image at the same time relay
// pieces to each other (referral.go). A gzip layer is mounted as its tar (unpack.go).
//
// containerd asks for layers through the snapshotter instead (containerd.go). It can also start images of other
// registries, on the signed word of a member of the site. That is decided for each layer (upstream.go); containerd
// downloads the others, the ordinary layers.
//
// The package keeps these keys in the bucket store.Storage, where earlier releases ignore them:
//
//	mounted/sha256:LAYER/ID  layer: a mounted layer, under its ID
//	loop-held/sha256:LAYER   leftover: an unmounted layer that containers still read
//	false-claim/PEER/DIGEST  FalseClaim: the proof against a member
//	order/sha256:BLOB        the read order: the pieces of a layer that a container read at startup (read_order.go)
//
// A layer's index and info dict are stored as blobs until the layer is complete.
package lazypull
