// Package imageio imports, exports and hashes images outside the node: in OCI layouts, archives, registries and the
// Docker Engine. If an API client passes access to its own files or Engine (package lent), those are used instead of
// the node's.
//
// An image streams into the Engine or a tar file while it arrives. The last part follows only after all of it was
// verified, and the tar file appears only when it is complete.
//
// Docker's containerd image store may keep a layer only unpacked, and docker save then writes an archive without
// layers. They are taken from the node's store instead, or from the image's registry.
package imageio
