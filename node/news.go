package node

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/engine"
	"github.com/dockchains/dockchain/node/internal/imageio"
	"github.com/dockchains/dockchain/node/internal/news"
)

// NewsConfig says what there is news of, and who is told. Its fields say their defaults.
type NewsConfig = news.Config

// dockerImages lists the images of the local Docker. It is asked once for each whether it came from a
// registry.
type dockerImages struct {
	find   func() (engine.Place, error) // nil: as docker does
	pulled map[digest.Digest]bool
}

func (d *dockerImages) open(ctx context.Context) (*engine.Engine, error) {
	if d.find == nil {
		return imageio.OpenEngine(ctx)
	}
	place, err := d.find()
	if err != nil {
		return nil, err
	}
	return place.Open(ctx)
}

func (d *dockerImages) list(ctx context.Context) ([]news.DockerImage, error) {
	e, err := d.open(ctx)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	all, err := e.Named(ctx, d.pulled)
	if err != nil {
		return nil, err
	}
	out := make([]news.DockerImage, len(all))
	d.pulled = make(map[digest.Digest]bool, len(all))
	for i, img := range all {
		out[i] = news.DockerImage{ID: img.ID, Names: img.Names, Origins: img.Origins, Pulled: img.IsPulled()}
		d.pulled[img.ID] = img.IsPulled()
	}
	return out, nil
}
