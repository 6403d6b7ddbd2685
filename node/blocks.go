package node

import (
	"cmp"
	"context"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// BlockOf finds the block of an author's repository, or of an image.
func (x pullsByDomain) BlockOf(name string, d digest.Digest) *authorlog.Block {
	return cmp.Or(x.services.Validator.Blocks.Of(d.String()), x.blockOfName(name))
}

// BlockOfPart finds the block of an image that has a file.
func (x pullsByDomain) BlockOfPart(d digest.Digest) *authorlog.Block {
	if b := x.services.Validator.Blocks.OfBlob(d); b != nil && b.Kind == authorlog.BlockedImage {
		return b
	}
	return nil
}

// blockOfName finds the block of AUTHOR/REPO, which a tag or digest may follow.
func (x pullsByDomain) blockOfName(name string) *authorlog.Block {
	svc := x.services
	if svc.Validator.Blocks.IsEmpty() || !strings.Contains(name, "/") {
		return nil
	}
	t, err := svc.Catalog.ParseTarget(name)
	if err != nil {
		return nil
	}
	return cmp.Or(svc.Validator.Blocks.OfRepository(t.Author, t.Ref.Repo), svc.Validator.Blocks.Of(t.Ref.Digest.String()))
}

// OpenContent gives nothing by a blocked name, also where another image has the same file.
func (x pullsByDomain) OpenContent(ctx context.Context, name string, d digest.Digest) (transfers.Content, error) {
	if b := x.BlockOf(name, d); b != nil {
		return nil, b.Refusal(name)
	}
	return x.Exchange.OpenContent(ctx, name, d)
}
