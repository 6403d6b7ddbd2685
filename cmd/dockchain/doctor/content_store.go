package doctor

import (
	"context"

	"github.com/dockchains/dockchain/internal/units"
)

// checkContentStore checks that the node can use containerd's content store, if one is configured.
func checkContentStore(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil
	}
	status, err := p.Node.Status(ctx)
	if err != nil || status.Storage == nil || status.Storage.Containerd == nil {
		return nil // checkStore reports the error
	}
	s := status.Storage.Containerd
	switch {
	case s.Fault != "":
		return warn("content", "cannot read containerd's layers, so the node keeps its own copies", s.Fault,
			"set containerd_content to a readable mount of containerd's folder io.containerd.content.v1.content")
	case s.Damaged > 0:
		return warn("content", plural(s.Damaged, "a file of containerd is damaged", "%d files of containerd are damaged"),
			"the node ignores such files, and logs their digests", "remove the images with crictl rmi, and pull them again")
	}
	return ok("content", "the node serves "+units.Bytes(s.Bytes)+" of cached layers from containerd's store")
}
