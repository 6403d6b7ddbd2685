package upstream

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// markedRouteOf is routeOf, and marks the mirrors that "dockchain setup" has passed on. Such a mirror may hold a login,
// so its answer does not show that an image is public. The hosts of a name that is only an alias are no mirrors.
func (c *Client) markedRouteOf(ctx context.Context, ref Ref) (route, error) {
	r, err := c.routeOf(ref)
	if !c.hasPassedOnHosts(r) {
		return r, err
	}
	// A firewall can hide the name of a server that the client's file declares.
	isDeclared := r.server.settings().IsDeclared && !c.locate(ctx, ref.Host).isLoopback
	if isDeclared || c.isRealRegistry(ctx, ref) {
		for i, p := range r.mirrors {
			r.mirrors[i].isPassedOnMirror = !r.isServer(p)
		}
	}
	return r, nil
}

// hasPassedOnHosts reports whether "dockchain setup" has put other hosts before r's server, as mirrors or as aliases.
func (c *Client) hasPassedOnHosts(r route) bool {
	return c.cfg.MachineDir == "" && slices.ContainsFunc(r.mirrors, func(p endpoint) bool { return !r.isServer(p) })
}

func (r route) isServer(p endpoint) bool {
	return strings.TrimSuffix(p.host, ":443") == strings.TrimSuffix(r.server.host, ":443")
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

// limitMirrorWait returns a context for asking r's mirrors. It ends after the identity's MirrorWait, unless stop
// is called first or the registry's pull limit is used up. stop reports whether that time has run out.
func (c *Client) limitMirrorWait(ctx context.Context, r route, ref Ref) (_ context.Context, stop func() (isLate bool)) {
	wait := c.identity.MirrorWait
	if wait == 0 || !r.hasPassedOnMirrors() || c.allowances.isUsedUp(allowanceKey{ref.registry(), c.anonymous}) {
		return ctx, func() bool { return false }
	}
	limited, giveUp := context.WithCancel(ctx) // a timeout would also end the body of a response
	timer := time.AfterFunc(wait, giveUp)
	return limited, func() bool { return !timer.Stop() }
}
