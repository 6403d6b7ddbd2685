package keeper

import (
	"context"
	"io"
	"net"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/image/gzipchunks"
)

// GzipSource lists a signer's gzip layers. delta.Updater implements it.
type GzipSource interface {
	IsGzip(digest.Digest) bool
	MaxGzipRate() float64
	GzipList(context.Context, digest.Digest) (list, sample []byte, _ error)
}

// matchGzip returns the ranges of the gzip layer b that the keeper's earlier releases lack.
func (s *Session) matchGzip(
	ctx context.Context, b image.Descriptor, from GzipSource, arrived offsets,
) (_ []chunks.Run, err error) {
	whole := []chunks.Run{{To: b.Size}}
	if b.Size > 2*s.measuredFor { // a larger layer allows a better measurement
		s.linkRate, err = gzipchunks.Measure(b.Size, from.MaxGzipRate(), func(n int) error {
			_, err := s.callWith(ctx, request{Probe: int64(n)}, make([]byte, n))
			return err
		})
		if err != nil {
			return nil, err
		}
		s.measuredFor = b.Size
	}
	if s.linkRate >= from.MaxGzipRate() {
		return whole, nil
	}
	list, sample, err := from.GzipList(ctx, b.Digest)
	if err != nil {
		return whole, context.Cause(ctx)
	}
	res, err := s.call(ctx, request{Sketch: &sketch{b.Digest, sample, s.linkRate}}, nil)
	if err != nil || !res.HasBases {
		return whole, err
	}
	if res, err = s.callWith(ctx, request{Fill: int64(len(list))}, arrived.restOf(list)); err != nil {
		return nil, err
	}
	return gzipchunks.UnpackRuns(res.PackedRuns, b.Size)
}

// callWith sends q and then body, within the rate limits.
func (s *Session) callWith(ctx context.Context, q request, body []byte) (response, error) {
	return s.call(ctx, q, func(c net.Conn) {
		metered, release := s.net.Meter(s.Peer.String(), c)
		defer release()
		_, _ = countingWriter{metered, &s.Sent}.Write(body) // the read fails too
	})
}

type countingWriter struct {
	w     io.Writer
	count *int64
}

func (c countingWriter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	*c.count += int64(n)
	return n, err
}
