package authorlog

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

const (
	DefaultResults = 25
	MaxResults     = 100
)

// Newest returns author's latest unrevoked release of repo whose tag satisfies wanted, or ErrNotFound.
func (c *Catalog) Newest(ctx context.Context, author ledger.AuthorID, repo string, wanted func(tag string) bool) (index.Record, error) {
	at, err := c.deps.Ledger.Newest(author, repo, wanted)
	if err != nil {
		return index.Record{}, api.WrapNotFound(err)
	}
	return c.RecordAt(ctx, store.ReleaseAt{Author: author, Index: at})
}

// DescribeBlob describes a blob of an image, including whether it is stored locally.
func (c *Catalog) DescribeBlob(d digest.Digest, size int64, infohash string) api.ShownBlob {
	_, err := c.deps.Blobs.Stat(d)
	return api.ShownBlob{Digest: d.String(), Size: size, Infohash: infohash, Local: err == nil}
}

// Aliases lists the user's aliases for authors.
func (c *Catalog) Aliases(context.Context) ([]api.Alias, error) {
	all, err := c.deps.Store.Aliases()
	if err != nil {
		return nil, err
	}
	out := make([]api.Alias, len(all))
	for i, a := range all {
		out[i] = api.Alias{Name: a.Name, Author: string(a.Author)}
	}
	return out, nil
}

// Values of Found.Signer, which says how the signer of a search result relates to the user.
const (
	SignerMe       = "me"
	SignerTrusted  = "trusted"
	SignerNamed    = "named"
	SignerStranger = "stranger"
)
