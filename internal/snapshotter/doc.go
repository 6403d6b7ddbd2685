// Package snapshotter implements a proxy snapshotter for containerd that can use a layer before it is downloaded
// (docs/remote-snapshotter.md in containerd's source).
//
// It wraps containerd's overlay snapshotter. Before containerd downloads a layer, it calls Prepare with the layer's
// chain ID. If the layer can be mounted, Prepare commits a snapshot whose directory is a symbolic link to that mount,
// and containerd skips the download. Once the layer is complete, [Snapshotter.Unpack] swaps the link for an ordinary
// directory, and [Containerd.WriteBlob] adds the blob that containerd skipped.
//
// With the capability "rebase", containerd may unpack in parallel. It then prepares all layers without parents, and
// names those when it commits. A link stays active until then, and an ordinary layer inherits its directories only
// then. Layers above one that containerd is still unpacking do not start early; containerd downloads them in any case.
//
// The link is the only state that a layer keeps here. If its target is not mounted, containers fail to start. They
// never get an empty layer.
package snapshotter
