package fetch

import (
	"context"
	"errors"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// self is the requester for what this node reads on its own behalf.
var self = access.As(access.Local)

// A Source provides the blobs of an image that is being loaded or exported.
type Source interface {
	Open(d digest.Digest) (*os.File, error)
	Stat(d digest.Digest) (int64, error)
}

// sourceBehind returns a Source of the stored blobs that gate lets this node read.
func sourceBehind(ctx context.Context, gate *access.Gate) Source {
	return sourceFunc(func(d digest.Digest) (*os.File, error) { return gate.Open(ctx, self, "", d) })
}

type sourceFunc func(digest.Digest) (*os.File, error)

func (open sourceFunc) Open(d digest.Digest) (*os.File, error) { return open(d) }

func (open sourceFunc) Stat(d digest.Digest) (int64, error) {
	f, err := open(d)
	if err != nil {
		return 0, seed.AsNotFound(d, err)
	}
	info, err := f.Stat()
	if err != nil {
		return 0, errors.Join(err, f.Close())
	}
	return info.Size(), f.Close()
}
