package early

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/gzipat"
	"github.com/dockchains/dockchain/internal/layerindex"
)

// made is what was found out about a layer that is here.
type made struct {
	layer digest.Digest
	index []byte
	err   error

	// Of a gzip file.
	tar    digest.Digest
	info   []byte
	places []gzipat.Place
}

// of finds that out, for one layer at a time. The last ones are remembered.
func (g *giver) of(ctx context.Context, s *Starter, d digest.Digest) (made, error) {
	if m, ok := g.known(d); ok {
		return m, m.err
	}
	isGzip := s.Seeding.IsGzip(d)
	unlock, err := g.making.Lock(ctx, strconv.FormatBool(isGzip)) // those take long
	if err != nil {
		return made{}, err
	}
	defer unlock()
	m, ok := g.known(d)
	if ok {
		return m, m.err
	}
	if m.layer = d; !isGzip {
		m.index, m.err = s.Seeding.IndexOf(ctx, d)
	} else if t, err := s.Seeding.TarOf(ctx, d); err == nil {
		m.index, m.tar, m.info, m.places = t.Index, t.Digest, t.Info, t.Places
	} else {
		m.err = err
	}
	if m.err == nil || errors.Is(m.err, layerindex.ErrUnfit) {
		g.remember(m)
	}
	return m, m.err
}

func (g *giver) remember(m made) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.made = append(g.made, m)
	for size, i := 0, len(g.made)-1; i >= 0; i-- {
		if size += len(g.made[i].index) + len(g.made[i].info) + 1<<10; size > layerindex.MaxSize/4 && i < len(g.made)-1 {
			g.made = slices.Delete(g.made, 0, i+1)
			return
		}
	}
}

func (g *giver) known(d digest.Digest) (made, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.IndexFunc(g.made, func(m made) bool { return m.layer == d })
	if i < 0 {
		return made{}, false
	}
	return g.made[i], true
}

func (g *giver) forget(d digest.Digest) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.made = slices.DeleteFunc(g.made, func(m made) bool { return m.layer == d })
}
