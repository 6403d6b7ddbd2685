package upstream

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/hoststoml"
)

// markedRouteOf is routeOf, and marks the mirrors that "dockchain setup" has passed on. Such a mirror may hold a login,
// so its answer does not show that an image is public. The hosts of a name that is only an alias are no mirrors.
func (c *Client) markedRouteOf(ctx context.Context, ref Ref) (route, error) {
	r, err := c.routeOf(ref)
	if len(r.mirrors) == 0 || c.cfg.MachineDir != "" {
		return r, err
	}
	if c.isRealRegistry(ctx, ref) {
		for i, p := range r.mirrors {
			isServer := strings.TrimSuffix(p.host, ":443") == strings.TrimSuffix(r.server.host, ":443")
			r.mirrors[i].isPassedOnMirror = !isServer
		}
	}
	return r, nil
}

// isRealRegistry reports whether ref's registry exists apart from its [host] tables. A well-known one does even while
// DNS is down.
func (c *Client) isRealRegistry(ctx context.Context, ref Ref) bool {
	return slices.Contains(hoststoml.PublicRegistries(), ref.registry()) || !c.isOnlyAlias(ctx, ref)
}

func (r route) hasPassedOnMirrors() bool { return slices.ContainsFunc(r.mirrors, isPassedOnMirror) }

func (r route) withoutPassedOnMirrors() route {
	r.mirrors = slices.DeleteFunc(slices.Clone(r.mirrors), isPassedOnMirror)
	return r
}

func isPassedOnMirror(p endpoint) bool { return p.isPassedOnMirror }
