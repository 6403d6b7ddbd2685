package imagesearch

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// addLocalFilters adds the filters to q that depend on this node's state: trusted signers and locally stored images.
func (x Service) addLocalFilters(ctx context.Context, q *index.Query, req api.SearchRequest) (err error) {
	switch req.Signer {
	case "":
	case authorlog.SignerTrusted:
		q.Authors = x.deps.Approver.TrustedSigners()
	default:
		return fmt.Errorf("%w: signer must be %q, not %.100q", api.ErrBadRequest, authorlog.SignerTrusted, req.Signer)
	}
	if req.Local {
		q.Among, err = x.localImages(ctx, q.Platform)
	}
	return err
}

// localImages returns a search filter for the images stored locally for platform. An empty platform matches all.
func (x Service) localImages(ctx context.Context, platform string) (*index.Among, error) {
	among, held := &index.Among{}, map[string]bool{}
	for _, hold := range x.deps.Inventory.All() {
		if hold.Subset == nil || matchesPlatform(platform, hold.Subset.Platforms) {
			among.Infohashes, held[hold.Record.Infohash] = append(among.Infohashes, hold.Record.Infohash), true
		}
	}
	names, err := x.deps.Index.NamesOf(ctx, among.Infohashes)
	if err != nil || len(names) == 0 {
		return among, err
	}
	// Authors may share different digests under one name. Use the first, as search results do.
	known, err := x.deps.Index.Known(ctx, 1, names...)
	for name, k := range known {
		if len(k.Said) > 0 && held[k.Said[0].Infohash] && matchesPlatform(platform, k.Said[0].Platforms) {
			among.Names = append(among.Names, name)
		}
	}
	return among, err
}

// matchesPlatform reports whether all contains platform (os/arch[/variant]) or a variant of it. "" always matches.
func matchesPlatform(platform string, all []string) bool {
	return platform == "" || slices.ContainsFunc(all, func(p string) bool {
		return p == platform || strings.HasPrefix(p, platform+"/")
	})
}
