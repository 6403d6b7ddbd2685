package lazypull

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/gzipat"
	"github.com/dockchains/dockchain/internal/layerindex"
)

// layerMetadata caches the index of the files in a stored layer, which peers need in order to mount the layer.
type layerMetadata struct {
	layer digest.Digest
	index []byte
	err   error

	// These fields are set only for a gzip layer.
	tar        digest.Digest
	tarSize    int64
	info       []byte
	seekPoints []gzipat.Checkpoint
}

// metadataOf indexes the local layer d and caches the result. At most one uncompressed layer and one gzip layer are
// indexed at a time.
func (ps *pieceServer) metadataOf(ctx context.Context, d digest.Digest) (layerMetadata, error) {
	if m, ok := ps.cachedMetadata(d); ok {
		return m, m.err
	}
	isGzip := ps.indexer.IsGzip(d)
	unlock, err := ps.buildLocks.Lock(ctx, strconv.FormatBool(isGzip)) // slow gzip layers must not delay tars
	if err != nil {
		return layerMetadata{}, err
	}
	defer unlock()
	m, ok := ps.cachedMetadata(d)
	if ok {
		return m, m.err
	}
	if m.layer = d; !isGzip {
		m.index, m.err = ps.indexer.IndexOf(ctx, d)
	} else if t, err := ps.indexer.TarOf(ctx, d); err == nil {
		m.index, m.tar, m.tarSize, m.info, m.seekPoints = t.Index, t.Digest, t.Size, t.Info, t.Places
	} else {
		m.err = err
	}
	if m.err == nil || errors.Is(m.err, layerindex.ErrUnmountable) {
		ps.addMetadata(m)
	}
	return m, m.err
}

func (ps *pieceServer) addMetadata(m layerMetadata) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.metadata = append(ps.metadata, m)
	for size, i := 0, len(ps.metadata)-1; i >= 0; i-- {
		size += len(ps.metadata[i].index) + len(ps.metadata[i].info) + 1<<10
		if size > layerindex.MaxSize/4 && i < len(ps.metadata)-1 {
			ps.metadata = slices.Delete(ps.metadata, 0, i+1)
			return
		}
	}
}

func (ps *pieceServer) cachedMetadata(d digest.Digest) (layerMetadata, bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	i := slices.IndexFunc(ps.metadata, func(m layerMetadata) bool { return m.layer == d })
	if i < 0 {
		return layerMetadata{}, false
	}
	return ps.metadata[i], true
}

func (ps *pieceServer) dropMetadata(d digest.Digest) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.metadata = slices.DeleteFunc(ps.metadata, func(m layerMetadata) bool { return m.layer == d })
}
