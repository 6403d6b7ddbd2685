package images

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm"
)

// FetchBlob downloads a layer torrent into the partial file of blob d, and syncs the file to disk as it grows.
func FetchBlob(ctx context.Context, x *Seeder, d digest.Digest, job swarm.Job) (swarm.Result, error) {
	ahead := x.deps.Blobs.Ahead(d)
	reached := job.Reached
	job.Reached = func(n int64) {
		ahead.Reached(n)
		if reached != nil {
			reached(n)
		}
	}
	res, err := x.deps.Swarm.Fetch(ctx, job)
	if lost := ahead.End(); lost != nil {
		return swarm.Result{}, errors.Join(err, lost)
	}
	return res, err
}
