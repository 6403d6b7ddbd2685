package imagesearch

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/remotesearch"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// remoteForOversizedLogs returns p.Remote for a node that lacks only parts of oversized logs. One busy author must not
// make searches leave the machine unasked, or make all of them count as incomplete.
func remoteForOversizedLogs(p api.SearchPage) *api.RemoteSearch {
	isInDoubt := slices.ContainsFunc(p.Results, func(f api.Found) bool { return f.Behind != "" }) ||
		p.Total == 0 || (len(p.Results) > 0 && len(p.Results[0].Missing) > 0)
	switch {
	case p.Remote.State != api.RemoteAnswered && !isInDoubt:
		return nil
	case p.Remote.State == api.RemoteAvailable:
		return &api.RemoteSearch{State: api.RemoteOptional}
	}
	return p.Remote
}

// remoteState returns whether index nodes can be asked for q, or "" if no log that was left out could match it. text is
// the query as the user typed it.
func (x Service) remoteState(ctx context.Context, q index.Query, text string) string {
	switch {
	case !x.lacksEntries(), q.Authors != nil, q.Among != nil, x.keepsLog(ledger.AuthorID(q.Author)):
		return ""
	case x.cfg.NoRemoteSearch:
		return api.RemoteOff
	case x.cfg.Offline:
		return api.RemoteOffline
	case x.isConfidential(ctx, q, text):
		return api.RemoteWithheld
	}
	return api.RemoteAvailable
}

// lacksEntries reports whether index nodes may know more than this node. An index node has its own excerpts.
func (x Service) lacksEntries() bool {
	return x.deps.Quotas.Partial() || (!x.cfg.FullIndex && x.deps.Quotas.LacksEntries())
}

// keepsLog reports whether this node has author's whole log, or fetches it anyway because the user trusts the author.
func (x Service) keepsLog(author ledger.AuthorID) bool {
	if author == "" {
		return false
	}
	trusted, _ := x.deps.Catalog.Trusts(author)
	_, err := x.deps.Ledger.Head(author)
	return trusted || (err == nil && x.deps.Catalog.Behind(author) == "")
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
	return x.namesPrivateImage(q) || (x.deps.NamesPrivate != nil && x.deps.NamesPrivate(ctx, terms))
}

// searchEverywhere returns a page of the local hits merged with those of index nodes.
func (x Service) searchEverywhere(ctx context.Context, q index.Query, cached []cachedHit) (api.SearchPage, error) {
	local, err := x.searchLocal(ctx, q) // first, so that an invalid query is not sent
	if err != nil {
		return api.SearchPage{}, err
	}
	outcome := x.deps.Remote.Search(ctx, q)
	local.proven = append(local.proven, outcome.Results...)
	page, err := x.pageOf(ctx, q, cached, local)
	page.Remote = &api.RemoteSearch{
		State:    api.RemoteAnswered,
		Asked:    outcome.Asked,
		Answered: peers.PeerStrings(outcome.Answered),
		More:     outcome.More,
	}
	if len(outcome.Answered) == 0 {
		page.Remote.State = api.RemoteUnanswered
	}
	return page, err
}

// matches are the candidates for a page and all before it.
type matches struct {
	hits   []index.Hit           // from the stored logs
	proven []remotesearch.Result // from excerpts and index nodes
	more   int                   // the number of further matches
}

// searchLocal searches the stored logs and excerpts.
func (x Service) searchLocal(ctx context.Context, q index.Query) (matches, error) {
	hits, total, err := x.searchIndex(ctx, upToPage(q))
	if err != nil {
		return matches{}, err
	}
	proven, more, err := x.deps.Excerpts.Search(ctx, upToPage(q))
	return matches{hits, proven, total - len(hits) + more}, err
}

// pageOf merges cached and m, and returns q's page of them.
func (x Service) pageOf(ctx context.Context, q index.Query, cached []cachedHit, m matches) (api.SearchPage, error) {
	if len(m.proven) == 0 {
		return x.mergedPage(ctx, q, cached, m.hits, len(m.hits)+m.more, nil)
	}
	found, remote, err := x.newHits(ctx, q, m.hits, m.proven)
	if err == nil && len(found) > 0 {
		m.hits, err = remotesearch.Merge(ctx, x.deps.Index, q, m.hits, found)
	}
	if err != nil {
		return api.SearchPage{}, err
	}
	return x.mergedPage(ctx, q, cached, m.hits, len(m.hits)+m.more, remote)
}

// remoteResults are index nodes' results, by the Ref of their hit.
type remoteResults map[string][]remotesearch.Result

// newHits returns one hit for each name among results. It omits the shared images, and in a grouped search their
// repositories, that the local index lists, so that strangers cannot replace what trusted sharers say.
func (x Service) newHits(
	ctx context.Context, q index.Query, local []index.Hit, results []remotesearch.Result,
) (hits []index.Hit, byRef remoteResults, err error) {
	byRef = remoteResults{}
	slices.SortStableFunc(results, remotesearch.NewestFirst)
	for _, r := range results {
		h := r.DescribedHit(results)
		if newer := byRef[h.Ref()]; h.Author != "" && newer != nil && newer[0].Entry.Index != h.Index {
			continue
		}
		isSharedHere := func(l index.Hit) bool { return h.Author == "" && l.Author == "" && l.Repo == h.Repo }
		if !q.Group {
			h.OtherTags = 0
		} else if slices.ContainsFunc(local, isSharedHere) {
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

// remoteResult converts a hit that index nodes sent to a search result. sent holds their proven entries.
func (x Service) remoteResult(ctx context.Context, h index.Hit, sent []remotesearch.Result) (f api.Found, _ error) {
	var entries []*ledger.Entry
	var via []string
	for _, r := range sent {
		entries = append(entries, r.Entry)
		if r.From != "" {
			via = append(via, r.From.String())
		}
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
	if sent[0].IsBehind || x.deps.Validator.HasRefusedBeyond(sent[0].Entry.Author, sent[0].LogSize()) {
		f.Behind = "the index nodes' copy of the log of " + x.deps.Catalog.NameOf(sent[0].Entry.Author) + " is behind"
	}
	slices.Sort(via)
	f.Via = slices.Compact(via)
	x.deps.Recent.Add(sent...)
	return f, nil
}
