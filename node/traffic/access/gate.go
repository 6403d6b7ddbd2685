package access

import (
	"context"
	"fmt"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// ErrWithheld means that no origin lets the requester read a blob. It matches [api.ErrNoBlob] and has the same
// text, because a requester must not learn what the node stores.
var ErrWithheld = fmt.Errorf("%w", api.ErrNoBlob)

// Files opens stored blobs without any check.
type Files interface {
	Open(d digest.Digest) (*os.File, error)
}

// A Lookup returns the origins of blob d that one part of the node knows, such as the cache or the store of pushed
// images. It may omit the origins in repositories other than the given one.
type Lookup func(ctx context.Context, repository string, d digest.Digest) []Origin

// A Gate opens stored blobs for requesters. Code that serves others holds a Gate instead of the blob store.
type Gate struct {
	files   Files
	lookups []Lookup
}

// NewGate returns a Gate to files that knows the origins from lookups.
func NewGate(files Files, lookups ...Lookup) *Gate { return &Gate{files: files, lookups: lookups} }

// Decide returns whether who may read blob d, by the origins that g's lookups know for it. repository is the one that
// the request names, or "". It does not check that d is stored.
func (g *Gate) Decide(ctx context.Context, who Requester, repository string, d digest.Digest) (v Verdict) {
	for _, lookup := range g.lookups {
		v = Decide(who, repository, lookup(ctx, repository, d)...)
		if v == Allow {
			break
		}
	}
	return v
}

// Allows reports whether who may read blob d without first giving a proof.
func (g *Gate) Allows(ctx context.Context, who Requester, repository string, d digest.Digest) bool {
	return g.Decide(ctx, who, repository, d) == Allow
}

// Open opens blob d for who, or returns [ErrWithheld].
func (g *Gate) Open(ctx context.Context, who Requester, repository string, d digest.Digest) (*os.File, error) {
	if !g.Allows(ctx, who, repository, d) {
		return nil, fmt.Errorf("%s: %w", d, ErrWithheld)
	}
	return g.files.Open(d)
}
