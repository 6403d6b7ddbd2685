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

// At startup a node creates a TLS certificate signed by its peer key (github.com/libp2p/specs, tls). libp2p's
// certificates are valid from an hour ago. A node started with a fast clock is then rejected even after the clock is
// fixed, and a board that boots in 1970 rejects everyone. The dates prove nothing, so the certificates made here are
// always valid.

// certTemplate returns the template of a certificate that is valid at any date. Use it for one identity only.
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
		NotAfter:     time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // "no expiry" in RFC 5280, section 4.1.2.5
	}), nil
}

// A tlsTransport is like libp2p's TLS transport, but its certificate is valid at any date, to tolerate wrong clocks.
// libp2p's own constructor has no option for that.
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

// secure runs the TLS handshake, with side being tls.Client or tls.Server, and negotiates the multiplexer by ALPN. It
// closes the connection on failure.
func (t *tlsTransport) secure(ctx context.Context, insecure net.Conn, p peer.ID, side func(net.Conn, *tls.Config) *tls.Conn) (sec.SecureConn, error) {
	cfg, keys := t.identity.ConfigForPeer(p)
	cfg.NextProtos = append(slices.Clone(t.muxers), cfg.NextProtos...)
	c := side(insecure, cfg)
	if err := c.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, insecure.Close())
	}
	s := &tlsConn{Conn: c, self: t.self}
	select {
	case s.key = <-keys: // sent during certificate verification
	default:
	}
	if s.key == nil {
		return nil, errors.Join(errors.New("the peer presented no key"), insecure.Close())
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

// A tlsConn is a TLS connection to an authenticated libp2p peer.
type tlsConn struct {
	*tls.Conn
	self, remote peer.ID
	key          crypto.PubKey
	state        network.ConnectionState
}

// LocalPeer returns this node's peer ID. It implements sec.SecureConn.
func (c *tlsConn) LocalPeer() peer.ID                 { return c.self }
func (c *tlsConn) RemotePeer() peer.ID                { return c.remote }
func (c *tlsConn) RemotePublicKey() crypto.PubKey     { return c.key }
func (c *tlsConn) ConnState() network.ConnectionState { return c.state }
