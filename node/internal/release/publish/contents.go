package publish

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// Contents holds the digests of the manifests and blobs in an author's releases.
type Contents struct {
	All      map[digest.Digest]bool
	Attached map[digest.Digest]bool     // those in releases of signatures and other referrers
	Tags     map[digest.Digest][]string // of each root, in any repository
}

// Contents returns what this author has released. It uses no network, so it knows only the root of a release that this
// node has neither signed nor read.
func (p *Publisher) Contents(ctx context.Context) (Contents, error) {
	c := Contents{All: map[digest.Digest]bool{}, Attached: map[digest.Digest]bool{}, Tags: map[digest.Digest][]string{}}
	err := p.deps.Ledger.EntriesOf(ctx, p.deps.Me.ID, 0, func(e *ledger.Entry) error {
		r := e.Release
		if r == nil {
			return nil
		}
		c.All[r.Image.Digest] = true
		c.Tags[r.Image.Digest] = append(c.Tags[r.Image.Digest], r.Tag)
		m, _ := p.deps.Content.ReadMap(r.Torrents.Digest) // it may not be here
		for _, b := range m.Blobs {
			c.All[b.Digest] = true
			if image.IsBesideTag(r.Tag) {
				c.Attached[b.Digest] = true
			}
		}
		return nil
	})
	return c, err
}
