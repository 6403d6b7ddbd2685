package p2p

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/pnet"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify/pb"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
	"github.com/libp2p/go-msgio/pbio"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
	"github.com/multiformats/go-multistream"
)

// QUIC hole punching needs the UDP socket's public address, which a node with only TCP connections never learns. So
// when a relayed connection opens, the node dials a public member from that socket and asks for the observed address
// (github.com/libp2p/specs, identify). It uses a temporary key, because the member would otherwise treat the
// connection as another route to this node.
const (
	// observedRefreshInterval is the minimum time between asking peers for this node's public QUIC address, and
	// observedAddrTTL is how long their answer is used. NATs should keep an idle UDP mapping for two minutes (RFC
	// 4787, section 4.3), but many keep it for 30 seconds.
	observedRefreshInterval = 10 * time.Second
	observedAddrTTL         = 30 * time.Second
	// observeTimeout limits the time to connect to a peer and ask at which public address it sees this node.
	observeTimeout = 3 * time.Second
	// observeWaitTimeout is how long NAT hole punching waits for a pending lookup of this node's public address.
	observeWaitTimeout = time.Second
	// maxObservers is how many peers are asked, one after another, at which public address they see this node.
	maxObservers = 2
	// maxIdentify is libp2p's size limit for an identify response, in bytes.
	maxIdentify = 8 << 10
)

// addrObserver discovers and caches the public address of the QUIC socket.
type addrObserver struct {
	key     crypto.PrivKey         // the host's key
	sockets *quicreuse.ConnManager // the host's UDP sockets, set while the host is constructed
	auth    *authenticator         // nil unless the network is private

	mu       sync.Mutex
	addr     ma.Multiaddr // public address of this node's QUIC socket; nil if unknown
	at       time.Time
	inFlight chan struct{} // closed when the pending query ends; nil if there is none
}

// transport is the QUIC constructor for libp2p.Transport, and captures the host's sockets. libp2p also calls it for
// the AutoNAT diallers, with other keys and sockets.
func (o *addrObserver) transport(
	key crypto.PrivKey, sockets *quicreuse.ConnManager, psk pnet.PSK,
	gater connmgr.ConnectionGater, limits network.ResourceManager,
) (transport.Transport, error) {
	if key.Equals(o.key) {
		o.sockets = sockets
	}
	return newQUIC(key, sockets, psk, gater, limits)
}

func newQUIC(
	key crypto.PrivKey, sockets *quicreuse.ConnManager, psk pnet.PSK,
	gater connmgr.ConnectionGater, limits network.ResourceManager,
) (transport.Transport, error) {
	always, err := certTemplate()
	if err != nil {
		return nil, err
	}
	return quic.NewTransport(key, sockets, psk, gater, limits, quic.WithTLSIdentityOption(always))
}

// refreshObservedAddr starts a query for the QUIC socket's public address if the node is behind NAT, unless a query is
// recent or pending.
func (h *Host) refreshObservedAddr() {
	o := h.relays.observer
	if h.policy.hasPublic(ipV4) || !slices.ContainsFunc(h.base.Network().ListenAddresses(), isQUIC) {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.inFlight != nil || time.Since(o.at) < observedRefreshInterval {
		return
	}
	done := make(chan struct{})
	o.inFlight = done
	go func() {
		addr, err := o.query(context.Background(), h.addrObservers())
		if err != nil {
			h.log.Debug("address of the QUIC socket is not known", "err", oneLine(err))
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		o.addr, o.at, o.inFlight = addr, time.Now(), nil
		close(done)
	}()
}

// await returns the public address at which a peer saw this node's QUIC socket, or nil if it is unknown or expired. It
// waits briefly if a query for the address is in progress.
func (o *addrObserver) await() ma.Multiaddr {
	o.mu.Lock()
	asking := o.inFlight
	o.mu.Unlock()
	if asking != nil {
		select {
		case <-asking:
		case <-time.After(observeWaitTimeout):
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Since(o.at) >= observedAddrTTL {
		return nil
	}
	return o.addr
}

// addrObservers returns the peers to ask at which public address they see this node: up to maxObservers connected
// relays that have public QUIC addresses in an IP version in which this node has none. IPv4 comes first.
func (h *Host) addrObservers() []peer.AddrInfo {
	var out []peer.AddrInfo
	for _, info := range h.relayCandidates() {
		info.Addrs = filterAddrs(info.Addrs, func(a ma.Multiaddr) bool {
			return isQUIC(a) && !h.policy.hasPublic(versionsOf(a))
		})
		slices.SortFunc(info.Addrs, func(a, b ma.Multiaddr) int { return cmp.Compare(versionsOf(a), versionsOf(b)) })
		if len(info.Addrs) > 0 {
			out = append(out, info)
		}
	}
	return out[:min(len(out), maxObservers)]
}

func isQUIC(a ma.Multiaddr) bool {
	_, err := a.ValueForProtocol(ma.P_QUIC_V1)
	return err == nil
}

func (o *addrObserver) query(ctx context.Context, witnesses []peer.AddrInfo) (ma.Multiaddr, error) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return nil, err
	}
	t, err := newQUIC(key, o.sockets, nil, nil, nil)
	if err != nil {
		return nil, err
	}
	errs := []error{ErrNoPeers}
	for _, w := range witnesses {
		addr, err := o.observed(ctx, t, w)
		if err == nil {
			return addr, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// observed dials peer w over t and returns the address at which w sees this node.
func (o *addrObserver) observed(ctx context.Context, t transport.Transport, w peer.AddrInfo) (ma.Multiaddr, error) {
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	c, err := t.Dial(ctx, w.Addrs[0], w.ID)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := o.auth.proveQUIC(c); err != nil { // this dial bypasses the connection gater
		return nil, err
	}
	s, err := c.OpenStream(ctx)
	if err != nil {
		return nil, err
	}
	defer s.Reset()
	if d, ok := ctx.Deadline(); ok {
		s.SetDeadline(d)
	}
	if err := multistream.SelectProtoOrFail(identify.ID, s); err != nil {
		return nil, err
	}
	var told pb.Identify
	if err := pbio.NewDelimitedReader(s, maxIdentify).ReadMsg(&told); err != nil {
		return nil, err
	}
	return parseObservedAddr(told.GetObservedAddr())
}

// parseObservedAddr parses the address at which a peer sees this node. It must be a public QUIC address.
func parseObservedAddr(b []byte) (ma.Multiaddr, error) {
	a, err := ma.NewMultiaddrBytes(b)
	if err != nil {
		return nil, fmt.Errorf("reading observed address: %w", err)
	}
	ip, err := manet.ToIP(a)
	if err != nil || len(a) != 3 || a[1].Protocol().Code != ma.P_UDP || !isQUIC(a) || !ip.IsGlobalUnicast() || !manet.IsPublicAddr(a) {
		return nil, fmt.Errorf("observed address %s is not a public QUIC address", a)
	}
	return a, nil
}

// FilterLocal implements holepunch.AddrFilter. It adds the observed QUIC address to the addresses sent to the peer.
func (o *addrObserver) FilterLocal(_ peer.ID, addrs []ma.Multiaddr) []ma.Multiaddr {
	if slices.ContainsFunc(filterAddrs(addrs, isQUIC), ipV4.matches) {
		return addrs
	}
	if a := o.await(); a != nil {
		return append(slices.Clone(addrs), a)
	}
	return addrs
}

// FilterRemote implements holepunch.AddrFilter. It returns the peer's addresses unchanged.
func (o *addrObserver) FilterRemote(_ peer.ID, addrs []ma.Multiaddr) []ma.Multiaddr { return addrs }
