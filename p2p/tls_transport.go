package p2p

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"net"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

// With every start a node makes a certificate for its connections, which its peer key signs
// (github.com/libp2p/specs, tls). By itself libp2p has it begin an hour ago: who starts while the
// clock is ahead is refused by everybody, also after the clock was mended, and a board whose clock
// begins in 1970 refuses everybody. The times prove nothing, so these certificates are always valid.

// certTemplate is a new certificate's frame. It serves for one identity.
func certTemplate() (libp2ptls.IdentityOption, error) {
	var numbers [2]*big.Int
	for i := range numbers {
		n, err := rand.Int(rand.Reader, big.NewInt(1<<62))
		if err != nil {
			return nil, err
		}
		numbers[i] = n
	}
	return libp2ptls.WithCertTemplate(&x509.Certificate{
		SerialNumber: numbers[0],
		Subject:      pkix.Name{SerialNumber: numbers[1].String()}, // RFC 5280 wants an issuer
		NotBefore:    time.Unix(0, 0),
		NotAfter:     time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280, 4.1.2.5: it has no end
	}), nil
}

// A tlsTransport is libp2p's TLS with such a certificate: libp2p's own constructor takes none.
type tlsTransport struct {
	id       protocol.ID
	self     peer.ID
	identity *libp2ptls.Identity
	muxers   []string
}

func newTLS(id protocol.ID, key crypto.PrivKey, muxers []upgrader.StreamMuxer) (*tlsTransport, error) {
	self, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return nil, err
	}
	always, err := certTemplate()
	if err != nil {
		return nil, err
	}
	t := &tlsTransport{id: id, self: self}
	for _, m := range muxers {
		t.muxers = append(t.muxers, string(m.ID))
	}
	t.identity, err = libp2ptls.NewIdentity(key, always)
	return t, err
}

// ID implements sec.SecureTransport.
func (t *tlsTransport) ID() protocol.ID { return t.id }

// secure shakes hands on one side of a connection, and closes it if that fails. The multiplexer is
// agreed upon along with it.
func (t *tlsTransport) secure(ctx context.Context, insecure net.Conn, p peer.ID, side func(net.Conn, *tls.Config) *tls.Conn) (sec.SecureConn, error) {
	cfg, keys := t.identity.ConfigForPeer(p)
	cfg.NextProtos = append(slices.Clone(t.muxers), cfg.NextProtos...)
	c := side(insecure, cfg)
	if err := c.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, insecure.Close())
	}
	s := &tlsConn{Conn: c, self: t.self}
	select {
	case s.key = <-keys: // the handshake found it
	default:
	}
	if s.key == nil {
		return nil, errors.Join(errors.New("the other end showed no key"), insecure.Close())
	}
	var err error
	if s.remote, err = peer.IDFromPublicKey(s.key); err != nil {
		return nil, errors.Join(err, insecure.Close())
	}
	if muxer := c.ConnectionState().NegotiatedProtocol; slices.Contains(t.muxers, muxer) {
		s.state = network.ConnectionState{StreamMultiplexer: protocol.ID(muxer), UsedEarlyMuxerNegotiation: true}
	}
	return s, nil
}

// A tlsConn is a connection whose other end is known.
type tlsConn struct {
	*tls.Conn
	self, remote peer.ID
	key          crypto.PubKey
	state        network.ConnectionState
}

// LocalPeer and the others implement sec.SecureConn.
func (c *tlsConn) LocalPeer() peer.ID                 { return c.self }
func (c *tlsConn) RemotePeer() peer.ID                { return c.remote }
func (c *tlsConn) RemotePublicKey() crypto.PubKey     { return c.key }
func (c *tlsConn) ConnState() network.ConnectionState { return c.state }
