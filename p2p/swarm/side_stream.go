package swarm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// Streams between nodes of ours that are about no torrent begin with sideStreamMagic in place of
// a preamble. What follows is the business of who opened the stream and of Config.Beside; the
// limits hold for them as for torrents.
const sideStreamMagic = "dcnb"

// OpenBeside opens such a stream to a peer of ours.
func (s *Swarm) OpenBeside(ctx context.Context, peer string) (net.Conn, error) {
	if s.cfg.Dial == nil || !validPeer(peer) {
		return nil, errors.New("not a peer of ours")
	}
	if err := s.mayConnect(); err != nil {
		return nil, err
	}
	c, err := s.cfg.Dial(ctx, peer)
	if err != nil {
		return nil, fmt.Errorf("opening stream: %w", err)
	}
	c = s.meter(c, true)
	err = c.SetDeadline(time.Now().Add(handshakeTimeout))
	if err == nil {
		_, err = c.Write([]byte(sideStreamMagic))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("writing preamble: %w", err), c.Close())
	}
	return c, c.SetDeadline(time.Time{})
}

// Ban has nothing more taken from a peer of ours that sent wrong bytes over such a stream.
func (s *Swarm) Ban(peer string) { s.ban(peer) }

// readStreamStart reads how a stream begins.
func (s *Swarm) readStreamStart(v *inboundConn) (magic [len(preambleMagic)]byte, err error) {
	if err := v.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return magic, fmt.Errorf("setting deadline: %w", err)
	}
	_, err = io.ReadFull(v, magic[:])
	return magic, err
}
