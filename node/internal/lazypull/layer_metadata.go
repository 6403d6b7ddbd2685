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

// layerMetadata is what was found out about a layer that is here.
type layerMetadata struct {
	layer digest.Digest
	index []byte
	err   error

	// Of a gzip file.
	tar        digest.Digest
	info       []byte
	seekPoints []gzipat.Checkpoint
}

// metadataOf finds that out, for one layer at a time. The last ones are remembered.
func (g *pieceServer) metadataOf(ctx context.Context, s *Starter, d digest.Digest) (layerMetadata, error) {
	if m, ok := g.cachedMetadata(d); ok {
		return m, m.err
	}
	isGzip := s.deps.Seeder.IsGzip(d)
	unlock, err := g.buildLocks.Lock(ctx, strconv.FormatBool(isGzip)) // those take long
	if err != nil {
		return layerMetadata{}, err
	}
	defer unlock()
	m, ok := g.cachedMetadata(d)
	if ok {
		return m, m.err
	}
	if m.layer = d; !isGzip {
		m.index, m.err = s.deps.Seeder.IndexOf(ctx, d)
	} else if t, err := s.deps.Seeder.TarOf(ctx, d); err == nil {
		m.index, m.tar, m.info, m.seekPoints = t.Index, t.Digest, t.Info, t.Places
	} else {
		m.err = err
	}
	if m.err == nil || errors.Is(m.err, layerindex.ErrUnmountable) {
		g.addMetadata(m)
	}
	return m, m.err
}

func (g *pieceServer) addMetadata(m layerMetadata) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.metadata = append(g.metadata, m)
	for size, i := 0, len(g.metadata)-1; i >= 0; i-- {
		if size += len(g.metadata[i].index) + len(g.metadata[i].info) + 1<<10; size > layerindex.MaxSize/4 && i < len(g.metadata)-1 {
			g.metadata = slices.Delete(g.metadata, 0, i+1)
			return
		}
	}
}

func (g *pieceServer) cachedMetadata(d digest.Digest) (layerMetadata, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.IndexFunc(g.metadata, func(m layerMetadata) bool { return m.layer == d })
	if i < 0 {
		return layerMetadata{}, false
	}
	return g.metadata[i], true
}

func (g *pieceServer) dropMetadata(d digest.Digest) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.metadata = slices.DeleteFunc(g.metadata, func(m layerMetadata) bool { return m.layer == d })
}
