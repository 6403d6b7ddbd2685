package lazypull

import (
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// claimTimeout is how long a member waits for the index of a layer before it answers that it has none yet.
const claimTimeout = 2 * time.Second

// signClaim returns this node's claim about a stored gzip layer. If the layer is not indexed in time, the work goes on
// for the next request.
func (s *Starter) signClaim(blob digest.Digest) ([]byte, error) {
	indexed := s.server.indexing.DoChan(blob.String(), func() (any, error) { return s.server.metadataOf(s.ctx, blob) })
	select {
	case <-time.After(claimTimeout):
		return nil, errdefs.ErrTimeout
	case result := <-indexed:
		if result.Err != nil {
			return nil, result.Err
		}
		m := result.Val.(layerMetadata)
		c := claim{
			Blob:   blob,
			DiffID: m.tar,
			Size:   m.tarSize,
			Index:  digest.FromBytes(m.index),
			Pieces: metainfo.InfohashOf(m.info).String(),
		}
		return c.sign(s.deps.Key)
	}
}

// indexArrivals indexes the gzip layers that this node caches while they arrive, one at a time.
func (s *Starter) indexArrivals() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case d := <-s.deps.Upstream.Arrivals():
			if err := s.indexArrival(d); err != nil {
				s.log.Debug("cannot index a layer", "digest", d.Digest, "err", err)
			}
		}
	}
}

func (s *Starter) indexArrival(d image.Descriptor) error {
	if !strings.HasSuffix(d.MediaType, "gzip") {
		return nil
	}
	r, err := s.deps.Upstream.OpenArrival(s.ctx, d)
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = s.deps.Indexer.TarFrom(s.ctx, d.Digest, d.Size, r)
	return err
}
