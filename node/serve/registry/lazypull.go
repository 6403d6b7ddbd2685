package registry

import (
	"fmt"
	"net/http"
	"net/netip"

	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/image"
)

// prepareLazyPull starts a lazy pull if the client is podman, buildah or CRI-O on this machine, or any containerd. In a
// cluster, the address of this machine's containerd is not loopback.
func (r *Registry) prepareLazyPull(x *requestState, manifest image.Descriptor) error {
	client, ok := lazypull.ClientOf(x.req.UserAgent())
	from, err := netip.ParseAddrPort(x.req.RemoteAddr)
	isHere := err == nil && from.Addr().Unmap().IsLoopback()
	if !ok || (client != lazypull.Containerd && (x.req.Method != http.MethodGet || !isHere)) {
		return nil
	}
	ctx := lazypull.WithClient(x.req.Context(), client)
	if err := r.Requesters.Prepare(ctx, x.who, x.repo.name, manifest); err != nil {
		return fmt.Errorf("pulling %s: %w", x.repo.name, err)
	}
	return nil
}
