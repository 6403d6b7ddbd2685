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

// membersProtocol is the security protocol of private networks: TLS followed by membership proofs. It is used on
// direct, hole-punched and relayed TCP connections.
const membersProtocol = "/dockchain/members/1"

// security returns the security transports for non-QUIC connections, in the dialler's order of preference.
func (d *authenticator) security() libp2p.Option {
	if d == nil { // TLS first: it uses AES-GCM if both ends have hardware support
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
		_ = inner.Close() // sends the closing alert, which distinguishes a refusal from a broken connection
		return nil, err
	}
	return c, nil
}

// A rejectingTransport rejects and counts connections from nodes of open networks before they learn this node's
// identity.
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

// SecureOutbound closes c and always returns an error, because the peer is not in a private network.
func (t *rejectingTransport) SecureOutbound(_ context.Context, c net.Conn, _ peer.ID) (sec.SecureConn, error) {
	return nil, errors.Join(errors.New("it is a node of an open network"), c.Close())
}

// anyConn is a libp2p connection of any transport.
type anyConn interface {
	As(target any) bool
	LocalPeer() peer.ID
	RemotePeer() peer.ID
}

// proveQUIC exchanges membership proofs on unidirectional QUIC streams, which libp2p does not use. QUIC needs this
// because it bypasses the security transports. For other connections proveQUIC does nothing.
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
	isClient := out.StreamID()%2 == 0 // RFC 9000, section 2.1; after hole punching both ends think they dialled
	sentRefusal, err := d.handshake(handshakeConn{streams, q.ConnectionState().TLS, c.LocalPeer(), c.RemotePeer(), isClient})
	if sentRefusal { // closing now would discard the refusal, so let the client close
		<-ctx.Done()
	}
	return err
}

// uniStreamPair combines two unidirectional streams into an io.ReadWriter. The first Read accepts the inbound stream.
type uniStreamPair struct {
	ctx  context.Context //nolint:containedctx // lives for one exchange
	conn *quic.Conn
	out  *quic.SendStream
	in   *quic.ReceiveStream
}

// Write sends a single message and closes the outbound stream.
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
