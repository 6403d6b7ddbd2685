package swarm

import (
	"context"
	"fmt"
	"io"
)

// A Passer is a writer that can skip data it does not need. Pass advances it by n bytes without their content. If Pass
// returns false, the caller must write those bytes.
type Passer interface{ Pass(n int64) bool }

// streamBufferSize is the size of streamVerified's copy buffer, in bytes.
const streamBufferSize = 256 << 10

// streamVerified copies the verified prefix of a download to w as the prefix grows.
func streamVerified(ctx context.Context, p *partialStorage, w io.Writer) error {
	buf := make([]byte, streamBufferSize)
	for off := int64(0); off < p.layout.Size; {
		have, err := p.waitPrefix(ctx, off)
		if err != nil {
			return err
		}
		if s, ok := w.(Passer); !ok || !s.Pass(have-off) {
			if err := copyRange(ctx, w, p, buf, off, have); err != nil {
				return err
			}
		}
		off = have
	}
	return nil
}

func copyRange(ctx context.Context, w io.Writer, p *partialStorage, buf []byte, from, to int64) error {
	for from < to {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		b := buf[:min(int64(len(buf)), to-from)]
		if _, err := p.f.ReadAt(b, from); err != nil {
			return fmt.Errorf("reading download back at byte %d: %w", from, eofIsUnexpected(err))
		}
		if _, err := w.Write(b); err != nil {
			return fmt.Errorf("passing download on at byte %d: %w", from, err)
		}
		from += int64(len(b))
	}
	return nil
}
