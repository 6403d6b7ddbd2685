package mirror

import (
	"context"
	"errors"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Refetch downloads blob d if it belongs to a cached image but has gone missing from the store.
func (p *Puller) Refetch(ctx context.Context, d digest.Digest) error {
	names, err := p.deps.Pulled.NamesWith(d)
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
