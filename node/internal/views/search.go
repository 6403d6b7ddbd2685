package views

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/typed"
)

// ImagesDeps are the dependencies of [Images].
type ImagesDeps struct {
	Ledger    *ledger.Ledger
	Index     *index.Index
	Validator *authorlog.Validator
	Catalog   *authorlog.Catalog
	Quotas    *authorlog.Quotas
	Syncer    *authorlog.Syncer
	Seeder    *images.Seeder
	Documents *images.Documents
	Approver  *trustpolicy.Approver
	Rater     *trustpolicy.Rater
}

// Images searches and describes the images that this node knows of.
type Images struct {
	deps ImagesDeps
}

// NewImages returns an Images.
func NewImages(deps ImagesDeps) Images { return Images{deps} }

// Search returns a page of matching images from the local catalog, and the total number of matches. It never waits for
// the network.
func (x Images) Search(ctx context.Context, req authorlog.SearchRequest) ([]authorlog.Found, int, error) {
	q, err := parseQuery(req.Query)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	q.Offset, q.Limit = max(req.Offset, 0), authorlog.DefaultResults
	if req.Limit > 0 {
		q.Limit = min(req.Limit, authorlog.MaxResults)
	}
	if req.Platform != "" {
		q.Platform = req.Platform
	}
	q.Platform = normalizePlatform(q.Platform)
	if name := authorlog.FirstNonEmpty(req.Author, q.Author); name != "" {
		author, err := x.deps.Catalog.ResolveAuthor(name)
		if err != nil {
			return nil, 0, err
		}
		q.Author = string(author)
	}
	if err := x.addLocalFilters(ctx, &q, req); err != nil {
		return nil, 0, err
	}
	hits, total, err := x.deps.Index.Search(ctx, q)
	if errors.Is(err, index.ErrBadQuery) {
		return nil, 0, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if err != nil {
		return nil, 0, err
	}
	if total == 0 {
		if err := x.deps.Quotas.RefusalReason(ledger.AuthorID(q.Author)); err != nil {
			return nil, 0, err
		}
	}
	shared, err := x.sharedAmong(ctx, hits)
	if err != nil {
		return nil, 0, err
	}
	found := make([]authorlog.Found, 0, len(hits))
	for _, h := range hits {
		var f authorlog.Found
		if h.Author != "" {
			f = x.releaseResult(ctx, h.Record)
			f.Unwitnessed, err = x.deps.Validator.UnwitnessedReason(h.Record.Author, h.Record.Index)
		} else if k := shared[h.Ref()]; k != nil && k.HasPlatform(q.Platform) {
			f = x.sharedResult(ctx, h.Ref(), k)
		} else {
			total-- // the share was revoked meanwhile, or is for another platform
			continue
		}
		if err != nil {
			return nil, 0, err
		}
		f.Score, f.Standing = h.Score, x.standingOf(h.Record)
		found = append(found, f)
	}
	return found, total, nil
}

// normalizePlatform converts a platform filter to the search index's spelling. It adds no default variant, so os/arch
// matches all variants.
func normalizePlatform(s string) string {
	p, err := image.ParsePlatform(typed.Word(s))
	if err != nil {
		return s
	}
	if strings.Count(s, "/") < 2 {
		p.Variant = ""
	}
	return image.FormatPlatform(p)
}

// parseQuery parses the user's search text. It also accepts a pasted magnet link, which becomes a search for its
// infohash.
func parseQuery(text string) (index.Query, error) {
	q, err := index.Parse(text)
	if err == nil && q.Infohash != "" || !metainfo.IsMagnet(text) {
		return q, err
	}
	m, err := metainfo.ParseMagnet(text)
	return index.Query{Infohash: m.Infohash.String()}, err
}

// releaseResult converts a search index record to a result, adding local aliases, trust and storage status.
func (x Images) releaseResult(ctx context.Context, r index.Record) authorlog.Found {
	f := authorlog.Found{
		Ref: x.deps.Catalog.RefOf(r.Author, r.Repo, r.Tag), Digest: r.Digest.String(), Author: string(r.Author),
		Title: r.Title, Description: r.Description, Labels: r.Labels, Platforms: r.Platforms,
		Size: r.Size, Created: r.Created, Names: x.deps.Catalog.Claims().NamesOf(r.Author),
	}
	f.Signer, f.SignerName = x.deps.Approver.SignerOf(r.Author)
	f.SignedBy = x.deps.Approver.SignedBy(ctx, r.Ref(), r.Digest)
	if ih, err := metainfo.ParseInfohash(r.Infohash); err == nil {
		x.deps.Seeder.FillLocalStatus(ih, &f)
		f.Magnet = x.deps.Seeder.LinkTo(ih, r.Author, r.Repo+":"+r.Tag, r.Size).String()
	}
	return f
}

// sharedAmong looks up who shares each search hit that is an image of another registry. The result is keyed by image
// name.
func (x Images) sharedAmong(ctx context.Context, hits []index.Hit) (map[string]*authorlog.KnownImage, error) {
	var names []string
	for _, h := range hits {
		if h.Author == "" {
			names = append(names, h.Ref())
		}
	}
	return x.deps.Catalog.Shares.Known(ctx, x.deps.Approver.People(), names...)
}
