package network

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/reputation"
)

// networkAdapter implements [peers.Network], through which the services talk to peers, using the node's libp2p host.
type networkAdapter struct {
	*p2p.Host
	n *Network
}

func (networkAdapter) IsOnline() bool { return true }

// Request sends a request to a peer, and adds the size of the response to the download statistics.
func (a networkAdapter) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	b, err := a.Host.Request(ctx, to, op, req)
	a.n.swarm.Downloaded(a.n.classOf(to), len(b))
	if errors.Is(err, p2p.ErrBusy) {
		err = busyError{err}
	}
	return b, err
}

// busyError makes an error match peers.ErrBusy, for packages that do not import p2p.
type busyError struct{ error }

func (e busyError) Unwrap() []error { return []error{e.error, peers.ErrBusy} }

func (a networkAdapter) Connected() []peer.ID {
	var out []peer.ID
	for _, p := range a.Host.Peers() {
		if p.Member {
			out = append(out, p.ID)
		}
	}
	return out
}

func (a networkAdapter) PeerInfos() []peers.PeerInfo {
	connected := a.Host.Peers()
	out := make([]peers.PeerInfo, len(connected))
	for i, p := range connected {
		out[i] = peers.PeerInfo{ID: p.ID, Status: api.PeerStatus{
			ID:        p.ID.String(),
			Addrs:     p.Addrs,
			Address:   directAddress(p.Addrs),
			Connected: true,
			Direction: p.Direction,
			Road:      string(p.Road),
			Near:      p.Near,
			Punched:   p.Punched,
			LatencyMS: float64(p.Latency.Microseconds()) / 1000,
			Agent:     p.Agent,
		}}
	}
	return out
}

// directAddress returns the IP:PORT of the first multiaddr that is not a relay's, or "".
func directAddress(addrs []string) string {
	for _, addr := range addrs {
		parts := strings.Split(addr, "/")
		i := slices.IndexFunc(parts, func(s string) bool { return s == "tcp" || s == "udp" })
		if i > 0 && i+1 < len(parts) && !slices.Contains(parts, "p2p-circuit") {
			return net.JoinHostPort(parts[i-1], parts[i+1])
		}
	}
	return ""
}

// neighbourAdapter implements site.Network using the node's libp2p host and BitTorrent client. It connects the
// registry mirror to neighbours and members.
type neighbourAdapter struct{ n *Network }

func (a neighbourAdapter) IsNear(p peer.ID) bool { return a.n.Host.IsNear(p) }

// IsHere reports whether a connected peer runs on this machine.
func (a neighbourAdapter) IsHere(p peer.ID) bool {
	addr, relayed := a.n.Host.Via(p)
	return !relayed && addr.IsLoopback()
}

func (a neighbourAdapter) IsNamed(p peer.ID) bool { return a.n.Host.IsNamed(p) }

func (a neighbourAdapter) Favour(p peer.ID) { a.n.Host.Favour(p) }

func (a neighbourAdapter) Card(p peer.ID) []byte { return a.n.Host.Card(p) }

func (a neighbourAdapter) Meet(p peer.ID, card []byte) error { return a.n.Host.Meet(p, card) }

func (a neighbourAdapter) OpenStream(ctx context.Context, p peer.ID) (net.Conn, error) {
	return a.n.swarm.OpenBeside(ctx, p.String())
}

// routeSideStream dispatches a non-BitTorrent stream from the peer with ID from by its first byte.
// A StreamMagic selects the service of its package; anything else selects the service that shares cached blobs
// between nodes. On error it closes the stream.
func (n *Network) routeSideStream(from string, c net.Conn) {
	p, err := peer.Decode(from)
	first := make([]byte, 1)
	if err == nil {
		err = c.SetReadDeadline(time.Now().Add(firstByteTimeout))
	}
	if err == nil {
		_, err = io.ReadFull(c, first)
	}
	if err == nil && first[0] == keeper.StreamMagic {
		n.Keeper.ServeStream(p, c) // it meters only uploads
		return
	}
	if err != nil || n.swarm.Paused() {
		_ = c.Close()
		return
	}
	c, _ = n.swarm.Meter(from, c) // until it is closed
	switch first[0] {
	case lazypull.StreamMagic:
		n.Starter.ServeStream(p, c)
	case delta.StreamMagic:
		n.UpdateServer.ServeStream(p, c)
	default:
		n.Site.ServeStream(context.Background(), p, &prefixedConn{c, first})
	}
}

// firstByteTimeout is how long a peer may take to send the first byte of a stream.
const firstByteTimeout = 10 * time.Second

// prefixedConn replays bytes that were already read from a connection.
type prefixedConn struct {
	net.Conn
	prefix []byte
}

func (u *prefixedConn) Read(b []byte) (int, error) {
	if len(u.prefix) == 0 {
		return u.Conn.Read(b)
	}
	n := copy(b, u.prefix)
	u.prefix = u.prefix[n:]
	return n, nil
}

var _ site.FileSender = (*prefixedConn)(nil)

// SendFile keeps sendfile available through the wrapper.
func (u *prefixedConn) SendFile(head []byte, f *os.File, off, n int64) error {
	if next, ok := u.Conn.(site.FileSender); ok {
		return next.SendFile(head, f, off, n)
	}
	return errors.ErrUnsupported
}

// copiesAdapter implements [identity.Copies]: it finds other nodes with this node's key.
type copiesAdapter struct{ host *p2p.Host }

func (c copiesAdapter) Copies() []api.Copy { return copiesOf(c.host.Copies()) }

func (c copiesAdapter) SeekCopies(ctx context.Context) []api.Copy {
	return copiesOf(c.host.SeekCopies(ctx))
}

func copiesOf(seen []p2p.Copy) []api.Copy {
	out := make([]api.Copy, len(seen))
	for i, c := range seen {
		out[i] = api.Copy{Addr: c.Addr, Signs: c.Speaks, Decided: c.Above, Seen: c.Seen}
		if !c.Near {
			out[i].SeenBy = c.By.String()
		}
	}
	return out
}

// AcceptPeers routes gossip, requests and peer events to the services, and raw streams to the swarm. Call it once, when
// the [Process] is ready to answer.
func (n *Network) AcceptPeers() {
	if !n.online {
		return
	}
	n.records.open(n.Forks)
	n.Host.Handle(news.Op, news.MaxResponse, n.News.HandleTag)
	n.Host.SetGossip(gossipValidator(n.validateGossip), n.Syncer.Receive)
	n.Host.SetEvidence(gossipValidator(n.Syncer.ValidateEvidence), nil)
	n.Host.SetScore(n.Peers.PeerScore)
	n.Host.OnConnect(n.OnConnect)
	n.Host.OnDisconnect(n.Syncer.OnDisconnect)
	n.Host.OnDisconnect(n.Site.Disconnected)
	n.Host.SetClaim(func() p2p.Claim { return p2p.Claim(n.Signer.Identity()) })
	for _, op := range n.Operations() {
		n.Host.Handle(op.Name, op.MaxAnswer, func(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
			if err := n.checkNotPaused(op.Name); err != nil {
				return nil, err
			}
			if op.Name != peers.OpReconcile && !n.Seeder.MayAnswer(from, req) {
				return nil, p2p.ErrNotFound
			}
			b, err := op.Answer(ctx, from, req)
			n.awaitUpload(ctx, from, len(b))
			if op.Name == peers.OpBlob && len(b) > 0 {
				n.countSent(from.String(), int64(len(b)))
			}
			return b, remoteError(err)
		})
	}
	n.Host.HandleStream(func(from peer.ID, c net.Conn) { n.swarm.Accept(from.String(), c) })
}

// gossipValidator adapts a validator that returns an authorlog.Judgement to package p2p.
func gossipValidator(
	judge func(context.Context, peer.ID, []byte) authorlog.Judgement,
) func(context.Context, peer.ID, []byte) p2p.Judgement {
	return func(ctx context.Context, from peer.ID, data []byte) p2p.Judgement {
		switch judge(ctx, from, data) {
		case authorlog.Accept:
			return p2p.Accept
		case authorlog.Ignore:
			return p2p.Ignore
		default:
			return p2p.Reject
		}
	}
}

// remoteError converts err to the error that a peer receives.
func remoteError(err error) error {
	switch {
	case errors.Is(err, api.ErrNotFound):
		return p2p.ErrNotFound
	case errors.Is(err, api.ErrMalformed):
		return fmt.Errorf("%w: %w", p2p.ErrBadRequest, err)
	}
	return err
}

// reachOf converts the reachability setting Config.Reach to a p2p.Reach, mapping "auto" to p2p.ReachAuto.
func reachOf(s string) p2p.Reach {
	if s == "auto" {
		return p2p.ReachAuto
	}
	return p2p.Reach(s)
}

func (n *Network) dialSwarm(ctx context.Context, id string) (net.Conn, error) {
	p, err := peer.Decode(id)
	if err != nil {
		return nil, err
	}
	return n.Host.DialStream(ctx, p)
}

// peerRecord returns the record that others need to dial a peer.
func (n *Network) peerRecord(id string) []byte {
	p, err := peer.Decode(id)
	if err != nil {
		return nil
	}
	return n.Host.Card(p)
}

// addPeerRecord stores the addresses of the peer with the given ID. card is that peer's encoded address record, which
// another peer passed on.
func (n *Network) addPeerRecord(id string, card []byte) error {
	p, err := peer.Decode(id)
	if err != nil {
		return err
	}
	return n.Host.Meet(p, card)
}

// knownPeers returns the addresses of previously seen peers, best first.
func (n *Network) knownPeers() []string {
	peers, err := n.Store.Peers()
	if err != nil {
		n.log.Warn("cannot read the saved peers", "err", err)
		return nil
	}
	addrs := map[string][]string{}
	ids := make([]string, len(peers))
	for i, p := range peers {
		ids[i], addrs[p.ID] = p.ID, p.Addrs
	}
	var out []string
	for _, id := range n.reputation.Rank(reputation.Peer, ids) {
		out = append(out, addrs[id]...)
	}
	return out
}

// knownVisitors implements p2p.Config.Visitors.
func (n *Network) knownVisitors() map[peer.ID]bool {
	saved, _ := n.Store.Peers() // knownPeers logs the error
	visitors := map[peer.ID]bool{}
	for _, p := range saved {
		if id, err := peer.Decode(p.ID); err == nil && p.Visitor != nil {
			visitors[id] = *p.Visitor
		}
	}
	return visitors
}

// rememberPeer saves a peer's addresses, for rejoining the network after a restart.
func (n *Network) rememberPeer(id peer.ID, addrs []string) {
	p := store.Peer{ID: id.String(), Addrs: addrs, Seen: time.Now(), Visitor: new(n.Host.IsVisitor(id))}
	if err := n.Store.SavePeers(p); err != nil {
		n.log.Warn("cannot save a peer", "peer", id, "err", err)
	}
}
