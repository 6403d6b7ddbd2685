package views

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// addLocalFilters adds the filters that only this node can answer: by whom its user trusts, and by what is
// here.
func (x Images) addLocalFilters(ctx context.Context, q *index.Query, req authorlog.SearchRequest) (err error) {
	switch req.Signer {
	case "":
	case authorlog.SignerTrusted:
		q.Authors = x.deps.Approver.TrustedSigners()
	default:
		return fmt.Errorf("%w: signer must be %q, not %.100q", errdefs.ErrBadRequest, authorlog.SignerTrusted, req.Signer)
	}
	if req.Local {
		q.Among, err = x.localImages(ctx, q.Platform)
	}
	return err
}

// localImages are the images that are on this node, for a platform or for any.
func (x Images) localImages(ctx context.Context, platform string) (*index.Among, error) {
	among, held := &index.Among{}, map[string]bool{}
	for _, hold := range x.deps.Seeder.Inventory.All() {
		if hold.Subset == nil || matchesPlatform(platform, hold.Subset.Platforms) {
			among.Infohashes, held[hold.Record.Infohash] = append(among.Infohashes, hold.Record.Infohash), true
		}
	}
	names, err := x.deps.Index.NamesOf(ctx, among.Infohashes)
	if err != nil || len(names) == 0 {
		return among, err
	}
	// People may give different images for one name. The first one counts, as in the answers.
	known, err := x.deps.Index.Known(ctx, 1, names...)
	for name, k := range known {
		if len(k.Said) > 0 && held[k.Said[0].Infohash] && matchesPlatform(platform, k.Said[0].Platforms) {
			among.Names = append(among.Names, name)
		}
	}
	return among, err
}

// matchesPlatform reports whether a platform, os/arch[/variant], is among others; "" is any.
func matchesPlatform(platform string, all []string) bool {
	return platform == "" || slices.ContainsFunc(all, func(p string) bool {
		return p == platform || strings.HasPrefix(p, platform+"/")
	})
}
