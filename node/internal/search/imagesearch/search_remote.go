package imagesearch

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/search/remotesearch"
)

// SearchPage is one page of search results.
type SearchPage struct {
	// Total is the number of matches on this node, plus the verified ones that index nodes sent.
	Total   int               `json:"total"`
	Results []authorlog.Found `json:"results"`
	// Remote is set only if this node has left out logs that could match.
	Remote *RemoteSearch `json:"remote,omitempty"`
}

// RemoteSearch says whether index nodes searched the logs that this node has left out.
type RemoteSearch struct {
	// State is "available" (repeat the search with remote=true), "answered", "unanswered" (no index node answered in
	// time), "off" (by the setting remote_search), "offline", or "withheld" (the query names an alias, a private cached
	// image, or something in a private network). The results are incomplete unless it is "answered".
	State    string   `json:"state"`
	Asked    int      `json:"asked,omitempty"`    // number of index nodes that were sent the query
	Answered []string `json:"answered,omitempty"` // peer ids of those that gave a valid answer in time
	More     bool     `json:"more,omitempty"`     // one of them has more matches than it sent; narrow the search
}

// Values of RemoteSearch.State.
const (
	RemoteAvailable  = "available"
	RemoteAnswered   = "answered"
	RemoteUnanswered = "unanswered"
	RemoteOff        = "off"
	RemoteOffline    = "offline"
	RemoteWithheld   = "withheld"
)

// remoteState returns whether index nodes can be asked for q, or "" if no log that was left out could match it. text is
// the query as the user typed it.
func (x Service) remoteState(ctx context.Context, q index.Query, text string) string {
	switch {
	case !x.deps.Quotas.Partial(), q.Authors != nil, q.Among != nil, x.keepsLog(ledger.AuthorID(q.Author)):
		return ""
	case x.cfg.NoRemoteSearch:
		return RemoteOff
	case x.cfg.Offline:
		return RemoteOffline
	case x.isConfidential(ctx, q, text):
		return RemoteWithheld
	}
	return RemoteAvailable
}

// keepsLog reports whether this node stores author's log, or fetches it anyway because the user trusts the author.
func (x Service) keepsLog(author ledger.AuthorID) bool {
	if author == "" {
		return false
	}
	trusted, _ := x.deps.Catalog.Trusts(author)
	_, err := x.deps.Ledger.Head(author)
	return trusted || err == nil
}

// isConfidential reports whether a query has a name that begins with an alias, or names a private cached image or
// something in another network that is private.
func (x Service) isConfidential(ctx context.Context, q index.Query, text string) bool {
	terms := slices.Concat(strings.Fields(text), []string{q.Author, q.Repo, q.Digest})
	if q.Infohash != "" {
		terms = append(terms, "magnet:?xt=urn:btih:"+q.Infohash)
	}
	for _, term := range terms {
		if first, _, ok := strings.Cut(x.deps.Catalog.Normalize(term), "/"); ok {
			if author, err := x.deps.Catalog.ResolveAuthor(first); err == nil && x.deps.Catalog.IsNamed(author) {
				return true
			}
		}
	}
	return x.namesPrivateImage(q) || x.deps.NamesPrivate != nil && x.deps.NamesPrivate(ctx, terms)
}

// searchEverywhere returns a page of the local hits merged with those of index nodes.
func (x Service) searchEverywhere(ctx context.Context, q index.Query, cached []cachedHit) (SearchPage, error) {
	local, total, err := x.searchIndex(ctx, upToPage(q)) // first, so that an invalid query is not sent
	if err != nil {
		return SearchPage{}, err
	}
	outcome := x.deps.Remote.Search(ctx, q)
	found, remote, err := x.newHits(ctx, q, local, outcome.Results)
	if err != nil {
		return SearchPage{}, err
	}
	hits := local
	if len(found) > 0 {
		if hits, err = x.rank(ctx, q, slices.Concat(local, found)); err != nil {
			return SearchPage{}, err
		}
	}
	total += len(hits) - len(local)
	page, err := x.mergedPage(ctx, q, cached, hits, total, remote)
	page.Remote = &RemoteSearch{
		State:    RemoteAnswered,
		Asked:    outcome.Asked,
		Answered: peers.PeerStrings(outcome.Answered),
		More:     outcome.More,
	}
	if len(outcome.Answered) == 0 {
		page.Remote.State = RemoteUnanswered
	}
	return page, err
}

// remoteResults are index nodes' results, by the Ref of their hit.
type remoteResults map[string][]remotesearch.Result

// newHits returns one hit for each name among results. It omits the shared images, and in a grouped search the
// repositories, that the local index lists, so that strangers cannot replace what trusted sharers say.
func (x Service) newHits(
	ctx context.Context, q index.Query, local []index.Hit, results []remotesearch.Result,
) (hits []index.Hit, byRef remoteResults, err error) {
	byRef = remoteResults{}
	for _, r := range results {
		h := r.DescribedHit(results)
		if !q.Group {
			h.OtherTags = 0
		} else if slices.ContainsFunc(local, func(l index.Hit) bool { return l.Author == h.Author && l.Repo == h.Repo }) {
			continue
		}
		if byRef[h.Ref()] == nil {
			hits = append(hits, h)
		}
		byRef[h.Ref()] = append(byRef[h.Ref()], r)
	}
	known, err := x.sharedAmong(ctx, hits)
	for name := range known {
		delete(byRef, name)
	}
	return slices.DeleteFunc(hits, func(h index.Hit) bool { return known[h.Ref()] != nil }), byRef, err
}

// rank drops the hits that do not match q, and orders the others by this node's trust.
func (x Service) rank(ctx context.Context, q index.Query, hits []index.Hit) ([]index.Hit, error) {
	if q.Digest == "" && q.Infohash == "" {
		return x.deps.Index.Rank(ctx, q, hits)
	}
	// The hit of a shared image is only a name. Its source has checked the digest and the infohash.
	isShared := func(h index.Hit) bool { return h.Author == "" }
	releases, err := x.deps.Index.Rank(ctx, q, slices.DeleteFunc(slices.Clone(hits), isShared))
	if err != nil {
		return nil, err
	}
	q.Digest, q.Infohash = "", ""
	shared, err := x.deps.Index.Rank(ctx, q, slices.DeleteFunc(hits, func(h index.Hit) bool { return !isShared(h) }))
	return append(releases, shared...), err
}

// remoteResult converts a hit that index nodes sent to a search result. sent holds their proven entries.
func (x Service) remoteResult(ctx context.Context, h index.Hit, sent []remotesearch.Result) (f authorlog.Found, _ error) {
	var entries []*ledger.Entry
	var via []string
	for _, r := range sent {
		entries, via = append(entries, r.Entry), append(via, r.From.String())
	}
	if h.Author != "" {
		f = x.releaseResult(ctx, h.Record)
		f.Unwitnessed = x.deps.Validator.UnwitnessedAt(sent[0].Checkpoint)
	} else {
		k, err := x.deps.Catalog.Shares.Describe(ctx, x.deps.Approver.People(), entries)
		if err != nil {
			return f, err
		}
		f = x.sharedResult(ctx, h.Ref(), k)
	}
	f.Via = slices.Compact(via)
	x.deps.Recent.Add(sent...)
	return f, nil
}
