package publish

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// Contents holds the digests of the manifests and blobs in an author's releases.
type Contents struct {
	All map[digest.Digest]bool
	// Attached has the digests that belong to releases of signatures and other referrers.
	Attached map[digest.Digest]bool
	// Tags has the tags under which each image's manifest or index was released, in any repository.
	Tags map[digest.Digest][]string
}

// Contents returns the digests in all of this author's releases. It uses no network. If this node has neither signed
// nor read a release, it lacks the torrent map, and returns only the digest of the release's manifest or index.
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
