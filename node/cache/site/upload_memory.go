package site

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/cache/relay"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// memorySource returns w's download through memory, from offset off. If those bytes are gone, it returns the peers
// that follow the download, because they may have kept them.
func (s *Site) memorySource(q peerRequest, w *Want, off int64) (_ *uploadSource, others []peer.ID) {
	if s.deps.Pulled.IsOnlyInBlocked(q.digest) {
		return nil, nil
	}
	if r := w.memory.Open(off, s.IsMember(q.peer)); r != nil {
		return &uploadSource{s: s, peerRequest: q, size: w.blob.Size, want: w, memory: r}, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for p := range s.uploads[q.digest] {
		others = append(others, p)
	}
	return nil, others
}

// streamMemory is [uploadSource.stream] for a download through memory.
func (src *uploadSource) streamMemory(ctx context.Context, c net.Conn, off, end int64) error {
	for told := false; off < end; told = true {
		b, err := src.nextInMemory(ctx, end)
		if err != nil && !told {
			return errors.Join(err, writeDownloadResponse(c, downloadResponse{}))
		}
		if !told {
			err = src.writeHeader(c)
		}
		if err := errors.Join(err, c.SetWriteDeadline(time.Now().Add(uploadIdleTimeout))); err != nil {
			return err
		}
		if _, err := c.Write(b); err != nil {
			return err
		}
		off += int64(len(b))
	}
	return nil
}

// nextInMemory returns the next bytes, if the peer may have them. It looks at the origin last, so that it covers them.
func (src *uploadSource) nextInMemory(ctx context.Context, end int64) ([]byte, error) {
	b, err := src.memory.Next(ctx, end)
	if err != nil {
		return nil, err
	}
	if isAllowed := src.accepts(src.want.memory.OriginOr(access.Origin{})); !isAllowed {
		return nil, relay.ErrStopped
	}
	return b, nil
}
