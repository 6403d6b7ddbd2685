// Package lazypull lets podman run an image before its layers are here.
//
// When podman asks the registry for a manifest, [Starter.Prepare] gets what is needed to mount the layers: the indexes
// that the author signed, and the info dicts by which each piece is verified. A service that runs as root (package
// internal/mounts) mounts them and writes them into a store of podman's, which then skips them. Meanwhile the image is
// fetched as usual.
//
//	podman > registry > Starter.Prepare > Starter.SyncMounts > mounts: EROFS, layers.json
//	container > mounts: FUSE > Starter.ReadPiece > taker > a holder's Starter.Give > the partial download
//
// The swarm brings pieces in an order of its own. So a piece that a container waits for comes by a stream beside it
// (wire.go), and the fetch stands back meanwhile (transfers.Reads). Nodes that start at once pass pieces on (referral.go).
// A layer that is a gzip file is mounted as its tar (unpack.go).
//
// Records in the bucket store.Storage, which earlier releases ignore:
//
//	mounted/sha256:LAYER/ID -> layer: podman has it from here, under its own ID for it
//	order/sha256:MANIFEST   -> the pieces that a start read, in their order (read_order.go)
//
// Index and info dict of a layer are files among those of images, until the layer is whole.
package lazypull
