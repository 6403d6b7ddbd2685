package node

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// Search returns the images that match req, each with its number of discussion threads, and the total number of
// matches.
func (b backend) Search(ctx context.Context, req authorlog.SearchRequest) ([]authorlog.Found, int, error) {
	all, total, err := b.node.services.Images.Search(ctx, req)
	for i := range all {
		b.countTalk(&all[i])
	}
	return all, total, err
}

func (b backend) countTalk(f *authorlog.Found) {
	if f.Shared == nil {
		f.Talk = b.node.services.Talk.Count(f.Ref)
	}
}
