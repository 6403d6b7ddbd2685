package imagesearch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/remotesearch"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/query/supplychain"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Config configures [Service].
type Config struct {
	NoRemoteSearch bool // never send a query to index nodes
	Offline        bool
	FullIndex      bool
}

// Deps are the dependencies of [Service].
type Deps struct {
	Ledger      *ledger.Ledger
	Index       *index.Index
	Validator   *authorlog.Validator
	Catalog     *authorlog.Catalog
	Quotas      *authorlog.Quotas
	Syncer      *authorlog.Syncer
	Inventory   *seed.Inventory
	LocalImages imageRecords
	Seeder      imageSeeder
	Fetcher     *fetch.Fetcher
	Seeker      peers.Seeker
	Documents   *documents.Service
	Approver    *trustpolicy.Approver
	Rater       *trustpolicy.Rater
	Remote      *remotesearch.Client
	Excerpts    *remotesearch.Excerpts
	Recent      *remotesearch.Recent
	Cache       *listing.Cache
	Signatures  *signatures.Finder
	Contents    *fetch.ContentsReader
	Lister      *supplychain.Lister
	LogReader   supplychain.LogReader
	// NamesPrivate reports whether a search term refers to another network that is private. It may be nil.
	NamesPrivate func(ctx context.Context, terms []string) bool
}

// These are the methods of package seed that this package uses.
type (
	imageRecords interface {
		FillLocalStatus(ih metainfo.Infohash, f *api.Found)
	}
	imageSeeder interface {
		FindHolders(ctx context.Context, ih metainfo.Infohash)
		HoldersOf(ih metainfo.Infohash, max int) []string
		ListedLinkTo(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet
	}
)

// Service searches and describes the images that this node knows of.
type Service struct {
	cfg  Config
	deps Deps
	wait peerWait
}

// New returns a Service.
func New(cfg Config, deps Deps) Service {
	return Service{cfg, deps, newPeerWait(deps.Seeker.IsDialling, deps.Syncer.FirstSync)}
}

// SearchPage returns a page of matching images. It sends the query to others only if req.Remote or req.Site is set. If
// nothing matches on a node that has just started, it waits a few seconds for the logs of the first peer.
func (x Service) SearchPage(ctx context.Context, req api.SearchRequest) (api.SearchPage, error) {
	state := x.wait.state() // before the search, which may miss what arrives meanwhile
	page, err := x.searchNow(ctx, req)
	isCatchingUp := state == authorlog.SyncRunning || state == authorlog.SyncFailed
	if err != nil || page.Total > 0 || req.Local || !isCatchingUp {
		return page, err
	}
	hasWaited := x.wait.await(ctx)
	isDone := x.wait.state() == authorlog.SyncDone
	if isDone || hasWaited { // an unfinished comparison may have brought some logs
		page, err = x.searchNow(ctx, req)
	}
	page.CatchingUp = !isDone && page.Total == 0
	return page, err
}

// searchNow is SearchPage without the wait.
func (x Service) searchNow(ctx context.Context, req api.SearchRequest) (api.SearchPage, error) {
	q, err := x.query(ctx, req)
	if err != nil {
		return api.SearchPage{}, err
	}
	var cached []cachedHit
	if req.Cached {
		if cached, err = x.searchCache(ctx, q, req.Site); err != nil {
			return api.SearchPage{}, err
		}
	}
	x.deps.Seeker.SeekPeers()
	lag := x.deps.Catalog.Lag() // before the search, which may miss what is indexed meanwhile
	state := x.remoteState(ctx, q, req.Query)
	var page api.SearchPage
	if req.Remote && state == api.RemoteAvailable {
		page, err = x.searchEverywhere(ctx, q, cached)
	} else {
		page, err = x.searchHere(ctx, q, cached)
		if err == nil && page.Total == 0 {
			err = x.deps.Quotas.RefusalReason(ledger.AuthorID(q.Author))
		}
		if state != "" {
			page.Remote = &api.RemoteSearch{State: state}
		}
	}
	if page.Remote != nil && q.Author == "" && !x.deps.Quotas.Partial() {
		page.Remote = remoteForOversizedLogs(page)
	}
	if lag.Total > 0 {
		page.Indexing = &lag
	}
	return page, err
}

// searchHere returns a page of the cached hits and those of the local index.
func (x Service) searchHere(ctx context.Context, q index.Query, cached []cachedHit) (api.SearchPage, error) {
	if len(cached) > 0 || x.cfg.FullIndex {
		local, err := x.searchLocal(ctx, q)
		if err != nil {
			return api.SearchPage{}, err
		}
		return x.pageOf(ctx, q, cached, local)
	}
	hits, total, err := x.searchIndex(ctx, q)
	if err != nil {
		return api.SearchPage{}, err
	}
	return x.page(ctx, q, hits, total, nil)
}

// upToPage returns the query for q's page and all before it.
func upToPage(q index.Query) index.Query {
	q.Offset, q.Limit = 0, q.Offset+q.Limit
	return q
}

// query converts req to a query of the index.
func (x Service) query(ctx context.Context, req api.SearchRequest) (index.Query, error) {
	q, err := parseQuery(x.normalizeNames(req.Query))
	if err != nil {
		return q, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	q.Group, q.NamedAuthor = req.Group, x.namedAuthor(q.Text)
	q.Line = (req.Group || req.Line) && q.Tag != "" && !slices.Contains(strings.Fields(req.Query), "tag:"+q.Tag)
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
			return q, err
		}
		q.Author = string(author)
	}
	if r, ok := x.linkedRelease(ctx, req.Query); ok && q.Author == "" {
		q.Author, q.Repo, q.Tag = string(r.Author), r.Repo, r.Tag
	}
	err = x.addLocalFilters(ctx, &q, req)
	return q, err
}

func (x Service) searchIndex(ctx context.Context, q index.Query) ([]index.Hit, int, error) {
	hits, total, err := x.deps.Index.Search(ctx, q)
	if errors.Is(err, index.ErrBadQuery) {
		err = fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return hits, total, err
}

// page converts hits to results. Hits that are not in remote come from the local index.
func (x Service) page(
	ctx context.Context, q index.Query, hits []index.Hit, total int, remote remoteResults,
) (api.SearchPage, error) {
	shared, err := x.sharedAmong(ctx, hits)
	if err != nil {
		return api.SearchPage{}, err
	}
	page := api.SearchPage{Total: total, Results: make([]api.Found, 0, len(hits))}
	behind := map[ledger.AuthorID]string{}
	for _, h := range hits {
		var f api.Found
		switch ref := h.Ref(); {
		case remote[ref] != nil:
			f, err = x.remoteResult(ctx, h, remote[ref])
		case h.Author != "" && x.deps.Catalog.MovedAfterFork(ctx, h.Record) == "":
			if _, ok := behind[h.Author]; !ok {
				behind[h.Author] = x.deps.Catalog.Behind(h.Author)
			}
			f = x.releaseResult(ctx, h.Record)
			f.Behind = behind[h.Author]
			f.Unwitnessed, err = x.deps.Validator.UnwitnessedReason(h.Author, h.Index)
		case shared[ref] != nil && shared[ref].HasPlatform(q.Platform):
			f = x.sharedResult(ctx, ref, shared[ref])
		default:
			page.Total-- // the tag has moved, or the share was revoked meanwhile or is for another platform
			continue
		}
		if err != nil {
			return api.SearchPage{}, err
		}
		if f.Shared == nil || f.Shared.LooksLike == nil {
			f.LooksLike = x.resembledName(h)
		}
		f.Score, f.OtherTags, f.Standing = h.Score, h.OtherTags, x.standingOf(h.Record)
		f.Missing = h.Missing
		page.Results = append(page.Results, f)
	}
	return page, nil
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
	if (err == nil && q.Infohash != "") || !metainfo.IsMagnet(text) {
		return q, err
	}
	m, err := metainfo.ParseMagnet(text)
	return index.Query{Infohash: m.Infohash.String()}, err
}

// releaseResult converts a search index record to a result, adding local aliases, trust and storage status.
func (x Service) releaseResult(ctx context.Context, r index.Record) api.Found {
	f := api.Found{
		Ref: x.deps.Catalog.RefOf(r.Author, r.Repo, r.Tag), Digest: r.Digest.String(), Author: string(r.Author),
		Title: r.Title, Description: r.Description, Labels: r.Labels, Platforms: r.Platforms,
		Size: r.Size, Created: r.Created, Names: x.deps.Catalog.Claims().NamesOf(r.Author),
	}
	f.Signer, f.SignerName = x.deps.Approver.SignerOf(r.Author)
	f.SignedBy = x.deps.Approver.SignedBy(ctx, r.Ref(), r.Digest)
	if ih, err := metainfo.ParseInfohash(r.Infohash); err == nil {
		x.deps.LocalImages.FillLocalStatus(ih, &f)
		f.Magnet = x.deps.Seeder.ListedLinkTo(ih, r.Author, r.Repo+":"+r.Tag, r.Size).String()
	}
	return f
}

// sharedAmong looks up who shares each search hit that is an image of another registry. The result is keyed by image
// name.
func (x Service) sharedAmong(ctx context.Context, hits []index.Hit) (map[string]*authorlog.KnownImage, error) {
	var names []string
	for _, h := range hits {
		if h.Author == "" {
			names = append(names, h.Ref())
		}
	}
	return x.deps.Catalog.Shares.Known(ctx, x.deps.Approver.People(), names...)
}
