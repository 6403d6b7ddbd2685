package p2p

import (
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

// A hole for QUIC leads to the address that a NAT gives the UDP socket, which
// nobody has told a node that reaches everybody by TCP. So, when a peer is met at a
// relay, a member with a public address is dialled over that very socket and asked
// what it sees (github.com/libp2p/specs, identify). A second connection to a
// connected peer would be taken for another way to this node: the question is put
// in the name of a key made for it.
const (
	// observedRefreshInterval is how long nobody is asked again, and observedAddrTTL how long an
	// answer is told on: NATs keep the port of a socket that is silent for two
	// minutes (RFC 4787, 4.3), many for half a minute only.
	observedRefreshInterval = 10 * time.Second
	observedAddrTTL         = 30 * time.Second
	// observeTimeout bounds one question, handshake included.
	observeTimeout = 3 * time.Second
	// observeWaitTimeout is how long making a hole waits for the answer.
	observeWaitTimeout = time.Second
	// maxObservers members are asked, one after the other.
	maxObservers = 2
	// maxIdentify is the size of an answer, in bytes: the one libp2p allows.
	maxIdentify = 8 << 10
)

// addrObserver is the address of the QUIC socket as others see it.
type addrObserver struct {
	key     crypto.PrivKey         // of the host
	sockets *quicreuse.ConnManager // that it listens with; set before it is open
	auth    *authenticator         // nil: the network is open

	mu       sync.Mutex
	addr     ma.Multiaddr // nil: not known
	at       time.Time
	inFlight chan struct{} // closed when the answer is there; nil: nobody is asked
}

// transport is a constructor for libp2p.Transport, which calls it for the host and,
// with other keys and sockets, for those that find out who can be dialled.
func (o *addrObserver) transport(key crypto.PrivKey, sockets *quicreuse.ConnManager, psk pnet.PSK, gater connmgr.ConnectionGater, limits network.ResourceManager) (transport.Transport, error) {
	if key.Equals(o.key) {
		o.sockets = sockets
	}
	return newQUIC(key, sockets, psk, gater, limits)
}

func newQUIC(key crypto.PrivKey, sockets *quicreuse.ConnManager, psk pnet.PSK, gater connmgr.ConnectionGater, limits network.ResourceManager) (transport.Transport, error) {
	always, err := certTemplate()
	if err != nil {
		return nil, err
	}
	return quic.NewTransport(key, sockets, psk, gater, limits, quic.WithTLSIdentityOption(always))
}

// refreshObservedAddr asks members for the address of the QUIC socket of a node behind NAT,
// unless it is known or they are asked already.
func (h *Host) refreshObservedAddr() {
	o := h.relays.observer
	if h.policy.public.Load() || !slices.ContainsFunc(h.base.Network().ListenAddresses(), isQUIC) {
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

// await waits a little for an answer that is on its way; nil when there is none.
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

// addrObservers are QUIC addresses of connected members that are reached at public
// addresses, those who relay first.
func (h *Host) addrObservers() []peer.AddrInfo {
	var out []peer.AddrInfo
	for _, info := range h.relayCandidates() {
		info.Addrs = filterAddrs(info.Addrs, isQUIC)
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

// observed is the address that a peer sees the dials of a transport come from.
func (o *addrObserver) observed(ctx context.Context, t transport.Transport, w peer.AddrInfo) (ma.Multiaddr, error) {
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	c, err := t.Dial(ctx, w.Addrs[0], w.ID)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := o.auth.proveQUIC(c); err != nil { // this dial passes no gater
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

// parseObservedAddr parses what a peer says it sees: a public address of QUIC.
func parseObservedAddr(b []byte) (ma.Multiaddr, error) {
	a, err := ma.NewMultiaddrBytes(b)
	if err != nil {
		return nil, fmt.Errorf("reading observed address: %w", err)
	}
	ip, err := manet.ToIP(a)
	if err != nil || len(a) != 3 || a[1].Protocol().Code != ma.P_UDP || !isQUIC(a) || !ip.IsGlobalUnicast() || !manet.IsPublicAddr(a) {
		return nil, fmt.Errorf("observed address %s is not a public one of QUIC", a)
	}
	return a, nil
}

// FilterLocal implements holepunch.AddrFilter: it adds the address of the QUIC
// socket to those that the other end is told.
func (o *addrObserver) FilterLocal(_ peer.ID, addrs []ma.Multiaddr) []ma.Multiaddr {
	if slices.ContainsFunc(addrs, isQUIC) {
		return addrs
	}
	if a := o.await(); a != nil {
		return append(slices.Clone(addrs), a)
	}
	return addrs
}

// FilterRemote implements holepunch.AddrFilter.
func (o *addrObserver) FilterRemote(_ peer.ID, addrs []ma.Multiaddr) []ma.Multiaddr { return addrs }
