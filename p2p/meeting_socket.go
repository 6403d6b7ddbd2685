package p2p

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/quic-go/quic-go"

	"github.com/dockchains/dockchain/p2p/meeting"
)

// meetingSocket makes libp2p's IPv4 listener for QUIC a [meeting.Socket].
type meetingSocket struct {
	atomic.Pointer[meeting.Socket] // nil until the host listens

	onKnock func(from netip.AddrPort)
	manager *quicreuse.ConnManager
}

// option replaces libp2p's manager of UDP sockets. The replacement applies the same resource limits.
func (s *meetingSocket) option() libp2p.Option {
	return libp2p.QUICReuse(func(
		reset quic.StatelessResetKey, token quic.TokenGeneratorKey, limits network.ResourceManager,
	) (_ *quicreuse.ConnManager, err error) {
		s.manager, err = quicreuse.NewConnManager(reset, token,
			quicreuse.OverrideListenUDP(s.listen),
			quicreuse.VerifySourceAddress(limits.VerifySourceAddress),
			quicreuse.ConnContext(func(ctx context.Context, client *quic.ClientInfo) (context.Context, error) {
				return admitQUIC(ctx, limits, client.RemoteAddr)
			}))
		return s.manager, err
	})
}

// admitQUIC counts an inbound connection against the limits until ctx is done.
func admitQUIC(ctx context.Context, limits network.ResourceManager, from net.Addr) (context.Context, error) {
	addr, _ := quicMultiaddr(from) // the limits also decide about an unknown address
	scope, err := limits.OpenConnection(network.DirInbound, false, addr)
	if err != nil {
		return ctx, err
	}
	context.AfterFunc(ctx, scope.Done)
	return network.WithConnManagementScope(ctx, scope), nil
}

func quicMultiaddr(a net.Addr) (ma.Multiaddr, error) {
	return quicreuse.ToQuicMultiaddr(a, quic.Version1)
}

// listen opens a UDP socket for libp2p. The host listens before it dials, so the first one is a listener.
func (s *meetingSocket) listen(network string, at *net.UDPAddr) (net.PacketConn, error) {
	c, err := net.ListenUDP(network, at)
	if err != nil {
		return nil, err
	}
	if network != "udp4" || at.IP.IsLoopback() || s.Load() != nil {
		return c, nil
	}
	s.Store(meeting.NewSocket(c, s.onKnock))
	return s.Load(), nil
}

func (s *meetingSocket) close() error {
	if s.manager == nil {
		return nil
	}
	return s.manager.Close()
}
