package network

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/serve/imageio"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// dockerImages lists the images of the local Docker Engine. It caches whether each was pulled from a registry.
type dockerImages struct {
	find   func() (engine.Place, error) // nil: use the docker command's engine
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
