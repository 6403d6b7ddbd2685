package registry

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/dockchains/dockchain/node/image"
)

// Starter enables lazy pulls: it mounts an image's layers for a local podman before podman receives the manifest.
type Starter interface {
	// Prepare mounts the layers if it can. It returns an error only if the manifest must not be served now.
	Prepare(ctx context.Context, name string, manifest image.Descriptor) error
}

// prepareLazyPull calls the Starter if the client is podman, buildah or CRI-O on this machine.
func (r *Registry) prepareLazyPull(x *requestState, manifest image.Descriptor) error {
	from, err := netip.ParseAddrPort(x.req.RemoteAddr)
	isHere := err == nil && from.Addr().Unmap().IsLoopback()
	agent := x.req.UserAgent()
	isPodman := strings.HasPrefix(agent, "containers/") || strings.HasPrefix(agent, "Buildah/") || strings.HasPrefix(agent, "cri-o/")
	if r.Starter == nil || x.req.Method != http.MethodGet || !isHere || !isPodman {
		return nil
	}
	if err := r.Starter.Prepare(x.req.Context(), x.repo.name, manifest); err != nil {
		return fmt.Errorf("pulling %s: %w", x.repo.name, err)
	}
	return nil
}
