package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/cmd/internal/probe"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// nodeStatusTimeout limits the status request with which setup learns the node's addresses.
const nodeStatusTimeout = 5 * time.Second

// queryNode fills in the registry and mirror addresses from the running node, unless they were given as flags. It
// returns warnings for the user.
func (o *setupOptions) queryNode(ctx context.Context, g *global, given func(flag string) bool) (notes []string) {
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	s, ok := g.statusForSetup(ctx)
	if !ok {
		o.NodeOfOtherUser, o.NodeElsewhere = g.usesService(), o.isOtherNode(ctx)
		if !given("registry") {
			notes = append(notes, fmt.Sprintf("no node is running, so its registry's address is assumed to be %s; "+
				"if it is another, use --registry", o.Registry))
		}
		return notes
	}
	if !given("registry") {
		if s.Addresses.Registry == "" {
			notes = append(notes, g.adaptHint(ctx, "the node has no registry, but clients need one: dockchain run --registry "+o.Registry))
		} else {
			o.Registry = localDialAddress(s.Addresses.Registry)
		}
	}
	if !given("mirror") && s.Addresses.Mirror != "" {
		o.Mirror = localDialAddress(s.Addresses.Mirror)
	}
	if endpoint.Same(o.Registry, s.Addresses.Registry) {
		notes = append(notes, o.detectTLS(ctx)...)
	} else {
		o.NodeElsewhere = o.isOtherNode(ctx)
	}
	var home syscall.Stat_t
	err := syscall.Stat(s.Home, &home)
	o.NodeOfOtherUser = err != nil || int(home.Uid) != os.Geteuid()
	return notes
}

// isOtherNode is for an address that is not that of the user's running node. It reports whether a node elsewhere has
// it: on another machine, or in a container. Otherwise the user's node is expected to listen there later.
func (o *setupOptions) isOtherNode(ctx context.Context) bool {
	if !setup.IsLocal(o.Registry) {
		return true
	}
	return o.Root == systemRoot && !o.undo && probe.Registry(ctx, "http://"+o.Registry, nil) == nil
}

// detectTLS sets o.TLS if the node's registry accepts only TLS, and prefers a name that its certificate covers.
func (o *setupOptions) detectTLS(ctx context.Context) (notes []string) {
	cert, _ := endpoint.Certificate(ctx, o.Registry)
	if cert == nil || probe.Registry(ctx, "http://"+o.Registry, nil) == nil { // with --registry-ca, it accepts both
		return nil
	}
	o.TLS = true
	covered := endpoint.Covered(o.Registry, cert)
	if covered == "" {
		return []string{"the node's registry uses TLS, so clients need a name from its certificate: --registry " +
			certAddress(ctx, o.Registry)}
	}
	o.Registry = covered
	return []string{"the node's registry uses TLS; dockchain doctor checks that the client trusts its certificate"}
}

// openPushListener implements setup.Options.OpenPushListener. Its errors say what to do.
func (o *setupOptions) openPushListener(ctx context.Context, g *global) (certificate []byte, err error) {
	if o.print {
		return nil, errors.New("they are added without --print, when the node opens a port for them")
	}
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	err = g.withSetupNode(ctx, func(c *api.Client) (err error) {
		certificate, err = c.OpenPushListener(ctx)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("%w; repeat the setup while the node runs", err)
	}
	return certificate, nil
}

// statusForSetup returns the status of the node that clients are set up for.
func (g *global) statusForSetup(ctx context.Context) (s api.Status, ok bool) {
	err := g.withSetupNode(ctx, func(c *api.Client) (err error) {
		s, err = c.Status(ctx)
		return err
	})
	return s, err == nil
}

// checkSetupNode refuses to connect clients to a running node below revision.Oldest.
func (o *setupOptions) checkSetupNode(ctx context.Context, g *global) error {
	if o.undo || o.print || o.remote != "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	err := g.withSetupNode(ctx, func(c *api.Client) error { return g.checkRevision(ctx, c) })
	if errors.Is(err, errOlderNode) {
		return err
	}
	return nil // setup also works while the node is stopped or hangs
}

// withSetupNode is like withAnyNode. Under sudo it falls back to the invoking user's node.
func (g *global) withSetupNode(ctx context.Context, do func(*api.Client) error) error {
	err := g.withAnyNode(ctx, do)
	name, _ := g.env("SUDO_USER")
	if err == nil || errors.Is(err, errOlderNode) || name == "" || g.homeSet {
		return err
	}
	u, err := user.Lookup(name)
	if err != nil {
		return err
	}
	c := api.NewSocketClient(datadir.SocketPath(filepath.Join(u.HomeDir, ".local", "share", "dockchain")))
	defer c.Close()
	return do(c)
}

// certAddress returns addr with its host replaced by the first DNS name in the listener's TLS certificate, or "" if
// the listener does not use TLS.
func certAddress(ctx context.Context, addr string) string {
	cert, _ := endpoint.Certificate(ctx, addr)
	if cert == nil {
		return ""
	}
	name, port, _ := net.SplitHostPort(addr)
	if len(cert.DNSNames) > 0 {
		name = cert.DNSNames[0]
	}
	return net.JoinHostPort(name, port)
}

// localDialAddress replaces a wildcard IP in a listen address with 127.0.0.1.
func localDialAddress(addr string) string {
	if a, err := netip.ParseAddrPort(addr); err == nil && a.Addr().IsUnspecified() {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), a.Port()).String()
	}
	return addr
}
