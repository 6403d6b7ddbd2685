// Package snapshotter implements a proxy snapshotter and a proxy differ for containerd. They mount a layer's tar instead
// of unpacking it, and can use a layer before it is downloaded (docs/remote-snapshotter.md in containerd's source).
//
// It wraps containerd's overlay snapshotter. The directory of a mounted layer is a symbolic link to its mount.
//
// In a verified pull, containerd downloads each blob itself, with its own login and mirrors. A pass follows that
// download: it verifies the blob, and writes, hashes and indexes the tar. When containerd asks the differ to apply the
// layer, [Snapshotter.Adopt] makes that tar the snapshot. None of this involves the node.
//
// Before containerd downloads a layer, it calls Prepare with the layer's chain ID. If the layer can start early, Prepare
// commits a link to the arriving layer, and containerd skips the download. Once the layer is complete, Adopt replaces
// that link, and [Containerd.WriteBlob] adds the blob that containerd skipped.
//
// [Snapshotter.Unpack] swaps a link for an ordinary directory, for uses that a mount cannot serve.
//
// With the capability "rebase", containerd may unpack in parallel. It then prepares all layers without parents, and
// names those when it commits. A link stays active until then, and an ordinary layer inherits its directories only
// then. Layers above one that containerd is still unpacking do not start early; containerd downloads them in any case.
//
// A layer keeps only its link and its tar here. If the target is not mounted, containers fail to start. They
// never get an empty layer.
package snapshotter
