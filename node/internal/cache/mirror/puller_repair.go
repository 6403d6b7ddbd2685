package mirror

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
)

// Refetch downloads blob d if it belongs to a cached image but has gone missing from the store.
func (p *Puller) Refetch(ctx context.Context, d digest.Digest) error {
	names, err := p.deps.Grants.namesWith(d)
	for _, name := range names {
		if _, err := p.deps.Layers.Stat(d); err == nil {
			return nil
		}
		var c transfers.Content
		if c, err = p.OpenUpstream(transfers.WithBackground(ctx), access.As(access.Local), name, d); err == nil {
			_, err = io.Copy(io.Discard, c)
			err = errors.Join(err, c.Close())
		}
	}
	return err
}

// namesWith returns the names (HOST/REPO) under which blob d may be read.
func (g *Grants) namesWith(d digest.Digest) (names []string, err error) {
	err = g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, ImageKey, "") {
			name, _, _ := strings.Cut(key, "@")
			names = append(names, name)
		}
		return tx.Err()
	})
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		_, ok := g.Granted(name, d)
		return !ok
	}), err
}
