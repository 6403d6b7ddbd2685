package p2p

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	"github.com/quic-go/quic-go"
)

// membersProtocol is TLS and then the proofs. It serves TCP, relays and holes for TCP.
const membersProtocol = "/dockchain/members/1"

// security is how connections other than QUIC's are secured. The one who dials decides by this order.
func (d *authenticator) security() libp2p.Option {
	if d == nil { // Go's TLS takes AES-GCM only where the hardware of both ends does it
		return libp2p.ChainOptions(libp2p.Security(libp2ptls.ID, newBatchingTLS), libp2p.Security(noise.ID, noise.New))
	}
	open := func(id protocol.ID, key crypto.PrivKey, muxers []upgrader.StreamMuxer) (*membersTransport, error) {
		t, err := newBatchingTLS(id, key, muxers)
		return &membersTransport{t, d}, err
	}
	closed := func(id protocol.ID) *rejectingTransport { return &rejectingTransport{id, d} }
	return libp2p.ChainOptions(libp2p.Security(membersProtocol, open), libp2p.Security(libp2ptls.ID, closed), libp2p.Security(noise.ID, closed))
}

type membersTransport struct {
	*batchingTLS
	auth *authenticator
}

// SecureInbound implements sec.SecureTransport.
func (t *membersTransport) SecureInbound(ctx context.Context, insecure net.Conn, p peer.ID) (sec.SecureConn, error) {
	c, err := t.batchingTLS.SecureInbound(ctx, insecure, p)
	if err != nil {
		return nil, err
	}
	return t.prove(ctx, c, false)
}

// SecureOutbound implements sec.SecureTransport.
func (t *membersTransport) SecureOutbound(ctx context.Context, insecure net.Conn, p peer.ID) (sec.SecureConn, error) {
	c, err := t.batchingTLS.SecureOutbound(ctx, insecure, p)
	if err != nil {
		return nil, err
	}
	return t.prove(ctx, c, true)
}

func (t *membersTransport) prove(ctx context.Context, c sec.SecureConn, isClient bool) (_ sec.SecureConn, err error) {
	var inner *tlsConn
	if g, ok := c.(*batchingConn); ok {
		inner, _ = g.SecureConn.(*tlsConn)
	}
	if inner == nil {
		return nil, errors.Join(fmt.Errorf("a %T is not TLS", c), c.Close())
	}
	ctx, cancel := context.WithTimeout(ctx, proofTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = inner.NetConn().Close() })
	_, err = t.auth.handshake(handshakeConn{c, inner.ConnectionState(), c.LocalPeer(), c.RemotePeer(), isClient})
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = c.Close() // the error says more than that of closing would
		return nil, err
	}
	return c, nil
}

// A rejectingTransport ends and counts the calls of open networks, before they learn who is here.
type rejectingTransport struct {
	id   protocol.ID
	auth *authenticator
}

// ID implements sec.SecureTransport.
func (t *rejectingTransport) ID() protocol.ID { return t.id }

// SecureInbound implements sec.SecureTransport.
func (t *rejectingTransport) SecureInbound(_ context.Context, c net.Conn, _ peer.ID) (sec.SecureConn, error) {
	t.auth.refused.Add(1)
	return nil, errors.Join(errNoProof, c.Close())
}

// SecureOutbound implements sec.SecureTransport.
func (t *rejectingTransport) SecureOutbound(_ context.Context, c net.Conn, _ peer.ID) (sec.SecureConn, error) {
	return nil, errors.Join(errors.New("it is a node of an open network"), c.Close())
}

// anyConn is a connection of libp2p, on whichever road.
type anyConn interface {
	As(target any) bool
	LocalPeer() peer.ID
	RemotePeer() peer.ID
}

// proveQUIC exchanges the proofs on unidirectional streams, for which libp2p has no other use. QUIC has a TLS of its
// own and asks no security transport. Other connections have proved already.
func (d *authenticator) proveQUIC(c anyConn) error {
	var q *quic.Conn
	if d == nil || !c.As(&q) {
		return nil
	}
	ctx, cancel := context.WithTimeout(q.Context(), proofTimeout)
	defer cancel()
	out, err := q.OpenUniStream()
	if err != nil {
		return err
	}
	streams := &uniStreamPair{ctx: ctx, conn: q, out: out}
	isClient := out.StreamID()%2 == 0 // RFC 9000, 2.1: after a hole was punched both ends have dialled
	told, err := d.handshake(handshakeConn{streams, q.ConnectionState().TLS, c.LocalPeer(), c.RemotePeer(), isClient})
	if told { // closing would drop it: the client does that
		<-ctx.Done()
	}
	return err
}

// uniStreamPair are two streams as one. The other end's is accepted at the first read.
type uniStreamPair struct {
	ctx  context.Context //nolint:containedctx // lives for one exchange
	conn *quic.Conn
	out  *quic.SendStream
	in   *quic.ReceiveStream
}

// Write takes the one message of this end.
func (s *uniStreamPair) Write(b []byte) (int, error) {
	deadline, _ := s.ctx.Deadline()
	if err := s.out.SetWriteDeadline(deadline); err != nil {
		return 0, err
	}
	n, err := s.out.Write(b)
	return n, errors.Join(err, s.out.Close())
}

func (s *uniStreamPair) Read(b []byte) (_ int, err error) {
	if s.in == nil {
		if s.in, err = s.conn.AcceptUniStream(s.ctx); err != nil {
			return 0, err
		}
		deadline, _ := s.ctx.Deadline()
		if err := s.in.SetReadDeadline(deadline); err != nil {
			return 0, err
		}
	}
	return s.in.Read(b)
}
