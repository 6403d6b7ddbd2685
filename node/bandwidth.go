package node

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/bandwidth"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// What Config has of package bandwidth, named again for those who know only this
// package.
type (
	Bandwidth       = bandwidth.Config
	BandwidthWindow = bandwidth.Window
	BandwidthChange = bandwidth.Change
	Budget          = bandwidth.Budget
	Limits          = swarm.Limits
	Rates           = swarm.Rates
)

// GuestClass is the class of people without a node, whose rate is Bandwidth.Guests.
const GuestClass = bandwidth.Guests

// ClassNames are the classes of peers, in the order of Limits.Classes.
func ClassNames() []string {
	var out []string
	for _, c := range swarm.Classes() {
		out = append(out, c.String())
	}
	return out
}

// ParseWindow reads the times of a window: "08:00", "18:00" and "mon-fri".
func ParseWindow(from, to, days string) (w BandwidthWindow, err error) {
	if w.From, err = bandwidth.ParseClock(from); err != nil {
		return w, err
	}
	if w.To, err = bandwidth.ParseClock(to); err != nil {
		return w, err
	}
	w.Days, err = bandwidth.ParseDays(days)
	return w, err
}

// limits are the rates from the start.
func (c Config) limits() swarm.Limits {
	l := c.Bandwidth.Limits
	if l.Upload == 0 {
		l.Upload = c.UploadLimit
	}
	return l
}

func (c Config) validateBandwidth() error {
	b := c.Bandwidth
	b.Limits = c.limits()
	if err := b.Validate(); err != nil {
		return fmt.Errorf("limits: %w", err)
	}
	s := swarm.Config{
		Conns:           c.Budget.Connections,
		ConnsPerTorrent: c.Budget.ConnectionsPerTorrent,
		RequestMemory:   c.Budget.RequestMemory,
	}
	if err := s.Validate(); err != nil {
		return fmt.Errorf("limits: %w", err)
	}
	if c.Budget.Peers < 0 || c.Budget.Peers > 0 && c.Budget.Peers < minPeers {
		return fmt.Errorf("limits: %d peers: use at least %d", c.Budget.Peers, minPeers)
	}
	return nil
}

const (
	defaultPeers = 192
	// minPeers keeps a node in the DHT and the gossip.
	minPeers = 12
)

// lowWater is to how many connections are closed when there are too many; 0 is the
// default.
func lowWater(b Budget) int { return b.Peers / 3 }

// openBandwidth sets the limits that hold now.
func (n *Node) openBandwidth() (err error) {
	c := n.cfg.Bandwidth
	c.Limits, c.Budget, c.Kept = n.cfg.limits(), n.cfg.Budget, n.store.Limits()
	s := swarm.Config{
		Conns:           c.Budget.Connections,
		ConnsPerTorrent: c.Budget.ConnectionsPerTorrent,
		RequestMemory:   c.Budget.RequestMemory,
	}
	c.Budget.Connections, c.Budget.ConnectionsPerTorrent, c.Budget.RequestMemory = s.Budget()
	if c.Budget.Peers == 0 {
		c.Budget.Peers = defaultPeers
	}
	n.bandwidth, err = bandwidth.New(c, n.swarm, n.cfg.Now, n.log)
	return err
}

// classOf is the class of a connected peer.
func (n *Node) classOf(id peer.ID) swarm.Class { return n.swarm.ClassOf(n.host.Via(id)) }

// awaitUpload lets the answer to a direct request wait for its turn.
func (n *Node) awaitUpload(ctx context.Context, to peer.ID, bytes int) {
	if bytes > 0 {
		n.swarm.AwaitUpload(ctx, n.classOf(to), bytes)
	}
}

// awaitWebSeed lets what the web seed sends wait for its turn, and refuses while paused.
func (n *Node) awaitWebSeed(ctx context.Context, to netip.Addr, bytes int) error {
	if n.swarm.Paused() {
		return errdefs.ErrPaused
	}
	return n.swarm.AwaitTurn(ctx, n.swarm.ClientAt(to), bytes)
}

// checkNotPaused refuses content while paused; what keeps logs going is answered.
func (n *Node) checkNotPaused(op string) error {
	switch op {
	case peers.OpBlob, peers.OpInfo, peers.OpLayer, peers.OpChunks, peers.OpSeek:
		if n.swarm.Paused() {
			return p2p.ErrBusy
		}
	}
	return nil
}

// limitsAPI is the node as the API shows and sets its limits.
type limitsAPI struct{ n *Node }

func (n *Node) apiLimits() api.Limits {
	if n.bandwidth == nil {
		return nil
	}
	return limitsAPI{n}
}

func (a limitsAPI) LimitsStatus(context.Context) (api.LimitsStatus, error) {
	return a.n.bandwidth.Status(), nil
}

func (a limitsAPI) SetLimits(_ context.Context, r api.LimitsRequest) (api.LimitsStatus, error) {
	if err := a.n.bandwidth.Set(r); err != nil {
		return api.LimitsStatus{}, err
	}
	return a.n.bandwidth.Status(), nil
}

func (a limitsAPI) Activity(context.Context) (api.Activity, error) {
	return api.Activity{
		Time:      time.Now().UTC(),
		Peers:     len(a.n.host.Peers()),
		Transfers: a.n.services.Transfers.Transfers(),
		Limits:    a.n.bandwidth.Status(),
	}, nil
}
