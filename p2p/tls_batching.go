package p2p

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"

	"github.com/dockchains/dockchain/internal/tlsbatch"
)

// A batchingTLS is a TLS transport that reads and writes several records per system call.
type batchingTLS struct{ *tlsTransport }

func newBatchingTLS(id protocol.ID, key crypto.PrivKey, muxers []upgrader.StreamMuxer) (*batchingTLS, error) {
	t, err := newTLS(id, key, muxers)
	return &batchingTLS{t}, err
}

// SecureInbound implements sec.SecureTransport.
func (t *batchingTLS) SecureInbound(ctx context.Context, insecure net.Conn, p peer.ID) (sec.SecureConn, error) {
	raw := tlsbatch.New(insecure)
	c, err := t.secure(ctx, raw, p, tls.Server)
	return withBatching(c, raw), err
}

// SecureOutbound implements sec.SecureTransport.
func (t *batchingTLS) SecureOutbound(ctx context.Context, insecure net.Conn, p peer.ID) (sec.SecureConn, error) {
	raw := tlsbatch.New(insecure)
	c, err := t.secure(ctx, raw, p, tls.Client)
	return withBatching(c, raw), err
}

// withBatching wraps s, the TLS connection on top of raw, so that its writes are batched.
func withBatching(s sec.SecureConn, raw *tlsbatch.Conn) sec.SecureConn {
	if s == nil {
		return nil
	}
	return &batchingConn{s, raw}
}

// A batchingConn is a TLS connection that sends all records of one Write together.
type batchingConn struct {
	sec.SecureConn
	raw *tlsbatch.Conn
}

func (c *batchingConn) Write(b []byte) (int, error) { return c.raw.Batch(c.SecureConn, b) }

// Close sends no closing alert, because that can wait for the peer while yamux and libp2p hold their mutexes.
// Truncation is still detected: yamux resets every stream that its sender has not ended.
func (c *batchingConn) Close() error { return c.raw.Close() }
