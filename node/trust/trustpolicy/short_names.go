package trustpolicy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// registryTimeout limits the check whether Docker Hub has an image with the same short name.
const registryTimeout = 8 * time.Second

// maxFullNames limits the expansions of one short name.
const maxFullNames = 20

// FullImages expands a short image name such as "hello:1" or "bafkreid…wu6y/hello:1". It returns nothing for other
// names. The name of a shared Docker Hub image matches only the user's own release. If checkHub is set and Docker Hub
// has the name too, that image replaces the authors' matches; otherwise anyone could hijack debian:12.
//
// Anyone can create an id whose short form equals another's. So short names are only for interactive use, where the
// user can choose among the matches.
func (rt *Rater) FullImages(ctx context.Context, text string, checkHub bool) ([]api.FullName, error) {
	name := rt.deps.Catalog.Normalize(text)
	if name != image.Meant(text) { // it was named with this node's registry
		return nil, nil
	}
	author, rest, several := strings.Cut(name, "/")
	if !several {
		return rt.releasedAs(ctx, name, checkHub)
	}
	ids, err := rt.authorsLike(author)
	names := make([]api.FullName, 0, len(ids))
	for _, id := range ids {
		full, err := rt.fullName(id, rt.deps.Catalog.NameOf(id)+"/"+rest)
		if err != nil {
			return nil, err
		}
		repo, _, _ := strings.Cut(strings.ReplaceAll(rest, "@", ":"), ":")
		full.Standing, _ = rt.Of(id, repo)
		names = append(names, full)
	}
	return names, err
}

// FullAuthors returns the authors that match an abbreviated id, and nothing for any other name.
func (rt *Rater) FullAuthors(_ context.Context, text string) ([]api.FullName, error) {
	ids, err := rt.authorsLike(strings.TrimRight(typed.Word(text), "/"))
	names := make([]api.FullName, 0, len(ids))
	for _, id := range ids {
		full, err := rt.fullName(id, string(id))
		if err != nil {
			return nil, err
		}
		names = append(names, full)
	}
	return names, err
}

func (rt *Rater) fullName(author ledger.AuthorID, name string) (api.FullName, error) {
	known, err := rt.deps.Catalog.Trusts(author)
	return api.FullName{Name: name, Author: string(author), Known: known}, err
}

// releasedAs returns the full names of all authors' releases of name, REPO[:TAG], with the user's own first. If
// checkHub is set and Docker Hub has the name too, that image replaces the matches.
func (rt *Rater) releasedAs(ctx context.Context, name string, checkHub bool) ([]api.FullName, error) {
	ref, err := image.ParseRef(authorlog.SelfAuthor + "/" + name)
	if _, is := image.BareDigest(name); is || err != nil {
		return nil, nil //nolint:nilerr // a digest, a link, or what others tell is wrong
	}
	hub, _, err := rt.deps.Catalog.Shares.ParseUpstreamRef(name)
	if err != nil {
		return nil, err
	}
	hits, err := rt.searchReleases(ctx, ref, hub)
	if err != nil {
		return nil, err
	}
	// The user's own release comes from the log. No number of other authors can crowd it out there, and revoking it
	// does not hand its name to a stranger.
	me := rt.deps.Me.ID
	own, err := rt.deps.Catalog.LocalRecords(ctx, authorlog.Target{Author: me, Ref: ref})
	if err != nil {
		return nil, err
	}
	if len(own) > 0 {
		others := slices.DeleteFunc(hits, func(h index.Hit) bool { return h.Author == me })
		hits = slices.Insert(others, 0, index.Hit{Record: own[0]})
	}
	var names []api.FullName
	for _, h := range hits {
		if h.Author == "" { // a shared upstream image
			continue
		}
		ref.Author = rt.deps.Catalog.NameOf(h.Author)
		full, err := rt.fullName(h.Author, ref.String())
		if err != nil {
			return nil, err
		}
		full.Standing, _ = rt.Of(h.Author, ref.Repo)
		names = append(names, full)
	}
	if checkHub && len(names) > 0 && rt.isAtRegistry(ctx, hub) {
		return []api.FullName{{Name: hub.String(), Known: true}}, nil
	}
	return names, nil
}

// searchReleases finds any author's releases of ref in the index and in recent remote searches. It returns none if
// someone shares hub, the Docker Hub image of the same name.
func (rt *Rater) searchReleases(ctx context.Context, ref image.Ref, hub upstream.Ref) ([]index.Hit, error) {
	if sharers, _, err := rt.deps.Catalog.Shares.Of(hub.String()); err != nil || len(sharers) > 0 {
		return nil, err
	}
	if err := rt.deps.Catalog.CompleteIndex(ctx); err != nil {
		return nil, err
	}
	hits, _, err := rt.deps.Index.Search(ctx, index.Query{Repo: ref.Repo, Tag: ref.Tag, Digest: string(ref.Digest), Limit: maxFullNames})
	if err != nil {
		return nil, err
	}
	for _, r := range rt.deps.Recent.Records() {
		if r.Ref() == hub.String() {
			return nil, nil
		}
		matches := r.Repo == ref.Repo && (ref.Tag == "" || r.Tag == ref.Tag) && (ref.Digest == "" || r.Digest == ref.Digest)
		if !matches || r.Author == "" || len(hits) >= maxFullNames {
			continue
		}
		if _, err := rt.deps.Ledger.Head(r.Author); api.IsNotFound(err) { // otherwise the index is up to date
			hits = append(hits, index.Hit{Record: r})
		}
	}
	return hits, nil
}

// isAtRegistry reports whether ref exists in its registry, according to the tag cache or the registry itself.
func (rt *Rater) isAtRegistry(ctx context.Context, ref upstream.Ref) bool {
	if _, known := rt.deps.Puller.CachedTag(ref); known {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, registryTimeout)
	defer cancel()
	_, err := rt.deps.Puller.DigestOf(ctx, ref)
	return err == nil
}

// authorsLike returns the known authors that match an abbreviated id. It returns none if short is an alias.
func (rt *Rater) authorsLike(short string) (ids []ledger.AuthorID, err error) {
	begins, ends, marked, ok := typed.ShortID(short)
	if !ok {
		return nil, nil
	}
	if owner, err := rt.deps.Catalog.OwnerOf(short); err != nil || owner != authorlog.OwnerNone {
		return nil, err
	}
	for after := ledger.AuthorID(begins); len(ids) < maxFullNames; {
		heads, err := rt.deps.Ledger.Heads(after, 256)
		if err != nil {
			return nil, err
		}
		for _, h := range heads {
			if !strings.HasPrefix(string(h.Author), begins) {
				heads = nil
				break
			}
			if after = h.Author; strings.HasSuffix(string(after), ends) {
				ids = append(ids, after)
			}
		}
		if len(heads) == 0 {
			break
		}
	}
	listed, err := rt.listedAuthors()
	if err != nil {
		return nil, err
	}
	for _, id := range listed {
		if strings.HasPrefix(string(id), begins) && strings.HasSuffix(string(id), ends) && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 && marked {
		return nil, fmt.Errorf("%w: this node knows no author with an id like %s", api.ErrNoAlias, short)
	}
	return ids[:min(len(ids), maxFullNames)], nil
}

// listedAuthors returns the authors in the user's people, rules, aliases, blocks and remote search results. Commands
// print their ids even if their logs are not stored.
func (rt *Rater) listedAuthors() ([]ledger.AuthorID, error) {
	trust := rt.deps.People()
	ids := trust.Authors()
	add := func(name string) {
		first, _, _ := strings.Cut(name, "/")
		if id, err := ledger.ParseAuthorID(first); err == nil {
			ids = append(ids, id)
		}
	}
	for _, r := range trust.Rules {
		add(r.Images)
	}
	for _, b := range rt.deps.Validator.Blocks.All() {
		add(b.ID)
	}
	for _, r := range rt.deps.Recent.Records() {
		add(string(r.Author))
	}
	aliases, err := rt.deps.Store.Aliases()
	for _, a := range aliases {
		ids = append(ids, a.Author)
	}
	return ids, err
}
