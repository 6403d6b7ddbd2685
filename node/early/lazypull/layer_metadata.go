package lazypull

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/release/seed"
)

// failureTTL is how long a layer is not indexed again after it was unmountable, or space was short. Repairs and
// evictions can change either.
const failureTTL = 5 * time.Minute

// layerMetadata caches the index of the files in a stored layer, which peers need in order to mount the layer.
type layerMetadata struct {
	layer   digest.Digest
	index   []byte
	tar     *seed.Tar // nil if only the headers of an uncompressed layer were read
	err     error
	expires time.Time // of err
}

// metadataOf indexes the local layer d and caches the result.
func (ps *pieceServer) metadataOf(ctx context.Context, d digest.Digest) (layerMetadata, error) {
	return ps.loadMetadata(ctx, d, false)
}

// tarOf describes the tar of the local layer d. It makes a seekable copy again if that has been evicted.
func (s *Starter) tarOf(ctx context.Context, d digest.Digest) (*seed.Tar, error) {
	if m, ok := s.server.cachedMetadata(d, true); ok && m.err == nil && m.tar.Copy != "" {
		if _, err := s.deps.Blobs.Use(m.tar.Copy); err != nil {
			s.server.dropMetadata(d)
		}
	}
	m, err := s.server.loadMetadata(ctx, d, true)
	if errors.Is(err, layerindex.ErrUnmountable) {
		s.deps.Blobs.CheckLater(d)
	}
	return m.tar, err
}

func (ps *pieceServer) loadMetadata(ctx context.Context, d digest.Digest, needsTar bool) (layerMetadata, error) {
	if m, ok := ps.cachedMetadata(d, needsTar); ok {
		return m, m.err
	}
	format, size, err := ps.indexer.CompressionOf(d)
	if err != nil {
		return layerMetadata{}, err
	}
	needsTar = needsTar || format != layerindex.Uncompressed
	if t, ok := ps.indexer.SavedTar(d); ok { // without waiting for other layers
		m := layerMetadata{layer: d, index: t.Index, tar: t}
		ps.addMetadata(m)
		return m, nil
	}
	unlock, err := ps.buildLocks.Lock(ctx, indexQueue(size, needsTar))
	if err != nil {
		return layerMetadata{}, err
	}
	defer unlock()
	if m, ok := ps.cachedMetadata(d, needsTar); ok {
		return m, m.err
	}
	m := layerMetadata{layer: d}
	if !needsTar {
		m.index, m.err = ps.indexer.IndexOf(ctx, d)
	} else if m.tar, m.err = ps.indexer.TarOf(ctx, d); m.err == nil {
		m.index = m.tar.Index
	}
	// A failure to hash an uncompressed layer says nothing about its index, and must not convict anybody.
	isLasting := errors.Is(m.err, layerindex.ErrUnmountable) || isFull(m.err)
	if m.err == nil || (isLasting && (format != layerindex.Uncompressed || !needsTar)) {
		m.expires = time.Now().Add(failureTTL)
		ps.addMetadata(m)
	}
	return m, m.err
}

// indexQueue names the queue in which a layer waits. Each indexes one layer at a time.
func indexQueue(size int64, needsTar bool) string {
	switch {
	case !needsTar:
		return "headers"
	case size <= 1<<20:
		return "tiny"
	case size <= 32<<20:
		return "small"
	}
	return "large"
}

func (m layerMetadata) size() int {
	const overhead, checkpointSize = 1 << 10, 48
	if m.tar == nil {
		return overhead + len(m.index)
	}
	return overhead + len(m.index) + len(m.tar.Info) + checkpointSize*(len(m.tar.Places)+len(m.tar.Adopted))
}

func isFull(err error) bool {
	return errors.Is(err, api.ErrNoSpace) || errors.Is(err, api.ErrStorageQuota)
}

func (ps *pieceServer) addMetadata(m layerMetadata) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.metadata = append(slices.DeleteFunc(ps.metadata, func(old layerMetadata) bool { return old.layer == m.layer }), m)
	for size, i := 0, len(ps.metadata)-1; i >= 0; i-- {
		size += ps.metadata[i].size()
		if size > layerindex.MaxSize/4 && i < len(ps.metadata)-1 {
			ps.metadata = slices.Delete(ps.metadata, 0, i+1)
			return
		}
	}
}

func (ps *pieceServer) cachedMetadata(d digest.Digest, needsTar bool) (layerMetadata, bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	i := slices.IndexFunc(ps.metadata, func(m layerMetadata) bool { return m.layer == d })
	if i < 0 {
		return layerMetadata{}, false
	}
	m := ps.metadata[i]
	if m.err != nil {
		return m, time.Now().Before(m.expires)
	}
	return m, m.tar != nil || !needsTar
}

func (ps *pieceServer) dropMetadata(d digest.Digest) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.metadata = slices.DeleteFunc(ps.metadata, func(m layerMetadata) bool { return m.layer == d })
}
