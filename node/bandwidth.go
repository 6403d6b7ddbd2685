package node

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/traffic/bandwidth"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// ClassNames returns the names of the peers' traffic classes, in the order of Limits.Classes.
func ClassNames() []string {
	var out []string
	for _, c := range swarmdefs.Classes() {
		out = append(out, c.String())
	}
	return out
}

// ParseWindow parses the start, end and weekdays of a bandwidth window, such as "08:00", "18:00" and "mon-fri".
func ParseWindow(from, to, days string) (w bandwidth.Window, err error) {
	if w.From, err = bandwidth.ParseClock(from); err != nil {
		return w, err
	}
	if w.To, err = bandwidth.ParseClock(to); err != nil {
		return w, err
	}
	w.Days, err = bandwidth.ParseDays(days)
	return w, err
}

// limits returns the rate limits at startup. UploadLimit applies if Bandwidth sets no upload limit.
func (c Config) limits() swarmdefs.Limits {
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
	if c.Budget.Peers < 0 || (c.Budget.Peers > 0 && c.Budget.Peers < minPeers) {
		return fmt.Errorf("limits: %d peers: use at least %d", c.Budget.Peers, minPeers)
	}
	return nil
}

const (
	defaultPeers = 192
	// minPeers is the lowest peer limit at which a node still takes part in the DHT and in gossip.
	minPeers = 12
)

// lowWater returns the number of peer connections to keep when the node closes some because it exceeds b.Peers. A
// result of 0 selects the default.
func lowWater(b api.LimitsBudget) int { return b.Peers / 3 }

// openBandwidth creates the bandwidth governor, which applies the current rate limits.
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

// classOf returns the class of a connected peer, such as LAN or relayed, which selects the rate limits for that peer.
func (n *Node) classOf(id peer.ID) swarmdefs.Class { return n.swarm.ClassOf(n.host.Via(id)) }

// awaitUpload blocks until the upload rate limit allows sending a response of the given size to a peer.
func (n *Node) awaitUpload(ctx context.Context, to peer.ID, bytes int) {
	if bytes > 0 {
		n.swarm.AwaitUpload(ctx, n.classOf(to), bytes)
	}
}

// awaitWebSeed blocks until the upload rate limit allows the web seed to send bytes. It fails while transfers are
// paused.
func (n *Node) awaitWebSeed(ctx context.Context, to netip.Addr, bytes int) error {
	if n.swarm.Paused() {
		return api.ErrPaused
	}
	return n.swarm.AwaitTurn(ctx, n.swarm.ClientAt(to), bytes)
}

// checkNotPaused returns p2p.ErrBusy if transfers are paused and op, the name of a peer's request, asks for image
// content. Log replication continues during a pause.
func (n *Node) checkNotPaused(op string) error {
	switch op {
	case peers.OpBlob, peers.OpInfo, peers.OpLayer, peers.OpChunks, peers.OpSeek, delta.GzipOp:
		if n.swarm.Paused() {
			return p2p.ErrBusy
		}
	}
	return nil
}

// limitsAPI implements [httpapi.Limits], which shows and changes the node's bandwidth limits.
type limitsAPI struct{ n *Node }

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
