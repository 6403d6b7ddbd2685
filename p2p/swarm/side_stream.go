package swarm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// sideStreamMagic replaces the preamble on a side stream, a stream between nodes that carries no torrent. The opener
// and Config.Beside define the rest of the protocol. Rate and connection limits still apply.
const sideStreamMagic = swarmdefs.SideStreamMagic

// OpenBeside opens a rate-limited, non-BitTorrent side stream to a dockchain peer, which handles it with
// Config.Beside.
func (s *Swarm) OpenBeside(ctx context.Context, peer string) (net.Conn, error) {
	if s.cfg.Dial == nil || !validPeer(peer) {
		return nil, errNotNode
	}
	if err := s.mayConnect(); err != nil {
		return nil, err
	}
	c, err := s.cfg.Dial(ctx, peer)
	if err != nil {
		return nil, fmt.Errorf("opening stream: %w", err)
	}
	c = s.meterPeer(c, peer)
	err = c.SetDeadline(time.Now().Add(handshakeTimeout))
	if err == nil {
		_, err = c.Write([]byte(sideStreamMagic))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("writing preamble: %w", err), c.Close())
	}
	return c, c.SetDeadline(time.Time{})
}

// Meter returns a view of a stream to a dockchain peer that counts as traffic, and obeys the rate limits. A pause closes
// the stream. That ends when the view is closed, or when release is called, which leaves c open.
func (s *Swarm) Meter(peer string, c net.Conn) (_ net.Conn, release func()) {
	m := s.meterPeer(c, peer)
	return m, m.release
}

// Ban bans a dockchain peer from all torrents, for example after corrupt data on a side stream.
func (s *Swarm) Ban(peer string) { s.ban(peer) }

// readStreamStart sets the handshake deadline and reads a stream's magic bytes.
func (s *Swarm) readStreamStart(v *inboundConn) (magic [len(preambleMagic)]byte, err error) {
	if err := v.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return magic, fmt.Errorf("setting deadline: %w", err)
	}
	_, err = io.ReadFull(v, magic[:])
	return magic, err
}
