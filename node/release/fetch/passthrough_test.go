package fetch

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A breakingStream sends one byte of "layer", and then fails with err.
type breakingStream struct {
	smallLayer
	err  error
	used bool
}

func (s *breakingStream) BytesAt(off int64) ([]byte, error) {
	if s.used && s.err != nil {
		return nil, s.err
	}
	s.used = true
	return []byte{"layer"[off]}, nil
}

func TestHolderReader(t *testing.T) {
	t.Parallel()
	faults := map[peer.ID]error{"flaky": io.EOF, "liar": metainfo.ErrWrongPiece, "forged": swarmdefs.ErrWrongContent}
	for _, c := range []struct {
		holders []peer.ID
		want    error
	}{
		{[]peer.ID{"gone", "liar", "good"}, nil},
		{[]peer.ID{"flaky"}, nil},
		{[]peer.ID{"liar", "gone"}, api.ErrTimeout},
		{[]peer.ID{"forged", "good"}, swarmdefs.ErrWrongContent},
		{nil, api.ErrTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			open := func(p peer.ID) (LayerStream, error) {
				if p == "gone" {
					return nil, io.EOF
				}
				return &breakingStream{err: faults[p]}, nil
			}
			holders := func() []peer.ID { return c.holders }
			b, err := io.ReadAll(&holderReader{ctx: t.Context(), open: open, holders: holders, patience: time.Minute, size: 5})
			if !errors.Is(err, c.want) || err == nil && string(b) != "layer" {
				t.Errorf("%#v: read %q, %v; want %v", c.holders, b, err, c.want)
			}
		})
	}
}
