package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/nodectl"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// A restarter handles the control requests in the process of "dockchain run".
type restarter struct {
	program   string
	sources   configSources
	named     bool          // the user named the configuration file, so it must exist
	current   node.Config   // the running node's configuration
	addresses api.Addresses // and its listeners
}

// serve handles requests in the background, and calls stopNode when it accepts a restart. The returned function waits
// for that or for the end of ctx, and returns the client that asked for the restart, or nil.
func (r restarter) serve(ctx context.Context, stopNode func()) (wait func() *nodectl.Waiter, err error) {
	ln, err := api.ListenSocket(nodectl.Path(r.addresses.Socket))
	if err != nil {
		return nil, err
	}
	done := make(chan *nodectl.Waiter, 1)
	go func() {
		defer stopNode()
		done <- nodectl.Serve(ctx, ln, func(req nodectl.Request) nodectl.Response { return r.handle(ctx, req) })
	}()
	return func() *nodectl.Waiter { return <-done }, nil
}

func (r restarter) handle(ctx context.Context, req nodectl.Request) nodectl.Response {
	var err error
	switch req.Op {
	case nodectl.Describe:
		return nodectl.Response{Sources: r.sources.Sources}
	case nodectl.Check, nodectl.Restart:
		if len(req.Save) > 0 {
			err = r.sources.saveEffective(ctx, req.Save)
		}
		if err == nil {
			err = r.check(ctx)
		}
	default:
		err = fmt.Errorf("unknown request %q", req.Op)
	}
	return nodectl.Response{Failure: newFailure("the node keeps running with its old settings", err)}
}

// newFailure returns err in the form for the command that waits, or nil. outcome says what became of the node.
func newFailure(outcome string, err error) *nodectl.Failure {
	if err == nil {
		return nil
	}
	return &nodectl.Failure{Message: outcome + ": " + err.Error(), Hint: hint(err), Code: exitCode(err)}
}

// check returns an error if the node would not start again, as far as that is known without stopping it.
func (r restarter) check(ctx context.Context) error {
	if _, err := exec.LookPath(r.program); err != nil {
		return fmt.Errorf("finding its program: %w", err)
	}
	if _, err := os.Stat(r.sources.File); err != nil && r.named {
		return err
	}
	text, _, err := configFile{path: r.sources.File}.read()
	if err != nil && r.current.File != "" { // otherwise the node ignores an unreadable default file, as it did before
		return err
	}
	next, err := r.sources.resolve(text)
	if err != nil {
		return r.sources.invalid(err)
	}
	err = errors.Join(r.checkIdentity(ctx, next.node), r.checkPorts(next.node), next.node.CheckFiles())
	if err != nil {
		return r.sources.invalid(err)
	}
	return nil
}

// checkIdentity returns an error if next is for another data directory or another network.
func (r restarter) checkIdentity(ctx context.Context, next node.Config) error {
	if next.Home != r.current.Home {
		return fmt.Errorf("home: a restart cannot move the node from %s to %s", r.current.Home, next.Home)
	}
	if next.Network == "" || next.Network == r.current.Network {
		return nil
	}
	c := api.NewSocketClient(r.addresses.Socket)
	defer c.Close()
	if s, err := c.Status(ctx); err == nil && s.Network != next.Network {
		return fmt.Errorf("network: the data directory belongs to the network %s", s.Network)
	}
	return nil
}

// checkPorts returns an error for each TCP address of next that cannot be bound. It skips the node's current ports.
func (r restarter) checkPorts(next node.Config) error {
	listeners := func(c node.Config) []string {
		return []string{c.Registry, c.Mirror, c.API, c.Metrics, c.Events, c.BitTorrent, peerPort(c.Peer)}
	}
	a := r.addresses
	held := append(listeners(r.current), a.Registry, a.Mirror, a.API, a.Metrics, a.Events, a.BitTorrent)
	var errs []error
	seen := map[string]bool{}
	for _, addr := range listeners(next) {
		host, port, err := net.SplitHostPort(addr)
		switch {
		case err != nil: // the listener is off
		case seen[addr] && port != "0":
			errs = append(errs, fmt.Errorf("two listeners have the address %s", addr))
		case slices.ContainsFunc(held, func(h string) bool { return strings.HasSuffix(h, ":"+port) }):
			errs = append(errs, tryListen(net.JoinHostPort(host, "0")))
		default:
			errs = append(errs, tryListen(addr))
		}
		seen[addr] = true
	}
	return errors.Join(errs...)
}

func tryListen(addr string) error {
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	return ln.Close()
}
