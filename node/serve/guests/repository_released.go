package guests

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/versions"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// releasedRepo is an author's repository.
type releasedRepo struct {
	*VisibleImages
	catalogue  *catalogue
	releases   *repoReleases
	author     ledger.AuthorID
	repo, name string // the name in the author's log, and the name that guests use
}

func (s *VisibleImages) releasedRepository(ctx context.Context, author ledger.AuthorID, repo, name string) (Repository, error) {
	c, err := s.catalogueOf(ctx, author)
	if err != nil {
		return nil, err
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.repos[repo] == nil {
		return nil, errHidden
	}
	return &releasedRepo{s, c, c.repos[repo], author, repo, name}, nil
}

// listReleased returns the newest image of each of up to n of author's repositories that match p and all search words.
// Guests see the repository names with prefix prepended. The list is sorted by those names, and starts after the name
// after.
func (s *VisibleImages) listReleased(
	ctx context.Context, author ledger.AuthorID, prefix string, p pattern, words []string, after string, n int,
) (found []Image, err error) {
	c, err := s.catalogueOf(ctx, author)
	if err != nil {
		return nil, err
	}
	c.mu.RLock()
	names := c.names
	c.mu.RUnlock()
	from, _ := slices.BinarySearchFunc(names, after, func(repo, after string) int { return cmp.Or(strings.Compare(prefix+repo, after), -1) })
	for _, repo := range names[from:] {
		if len(found) == n || ctx.Err() != nil {
			break
		}
		c.mu.RLock()
		releases := c.repos[repo]
		var last *release
		if releases != nil {
			last = releases.newest
		}
		c.mu.RUnlock()
		if releases == nil || !p.matches(repo) {
			continue
		}
		if matchesAllWords(words, prefix+repo, s.textsOf(author, repo, last).searchable()) {
			found = append(found, (&releasedRepo{s, c, releases, author, repo, prefix + repo}).best(ctx)...)
		}
	}
	return found, ctx.Err()
}

// all returns an immutable snapshot of the repository's releases, in log order.
func (r *releasedRepo) all() []*release {
	r.catalogue.mu.RLock()
	defer r.catalogue.mu.RUnlock()
	return r.releases.all
}

// ByTag returns the image currently released under tag, if guests may pull it.
func (r *releasedRepo) ByTag(ctx context.Context, tag string) (Image, error) {
	one, err := r.releaseByTag(tag)
	if err != nil {
		return Image{}, err
	}
	return r.visibleImage(ctx, one, true)
}

func (r *releasedRepo) releaseByTag(tag string) (*release, error) {
	index, err := r.deps.Ledger.Tagged(r.author, r.repo, tag)
	if errors.Is(err, ledger.ErrNotFound) {
		return nil, errHidden
	} else if err != nil {
		return nil, err
	}
	t, err := r.deps.Catalog.FollowMoves(authorlog.Target{Author: r.author, Ref: image.Ref{Repo: r.repo}})
	if err != nil {
		return nil, err
	}
	for _, m := range t.Moved { // a later owner may have given the tag to another image
		if _, err := r.deps.Ledger.Tagged(ledger.AuthorID(m.To), r.repo, tag); err == nil && m.Accept > 0 && t.Author != r.author {
			return nil, errHidden
		}
	}
	all := r.all()
	i, ok := slices.BinarySearchFunc(all, index, func(one *release, index uint64) int { return cmp.Compare(one.index, index) })
	if !ok {
		return nil, errHidden
	}
	return all[i], nil
}

// ByBlob returns a released image that contains blob d and that guests may pull.
func (r *releasedRepo) ByBlob(ctx context.Context, d digest.Digest) (Image, error) {
	if b := r.deps.Blocks.OfRepository(r.author, r.repo); b != nil {
		return Image{}, &blockedError{b.Reason}
	}
	held := r.deps.Inventory.WithBlob(d)
	if why, _ := r.deps.Ledger.DigestRevocation(r.author, d); why != "" { // an error fails the verdicts too
		held = nil // a valid index that lists d does not bring it back
	}
	r.catalogue.mu.RLock()
	var with []*release
	for _, infohash := range held {
		with = append(with, r.releases.byInfohash[infohash]...)
	}
	with = append(with, r.releases.byDigest[d]...) // tried first, so that blocks apply to images that are not stored
	r.catalogue.mu.RUnlock()
	why := errHidden
	var revoked error
	isAllRevoked := true
	for _, one := range slices.Backward(with) {
		img, err := r.visibleImage(ctx, one, false)
		if b := r.deps.Blocks.Of(d.String()); err == nil && b != nil { // d itself is blocked, such as a single platform
			return Image{}, &blockedError{b.Reason}
		} else if err == nil {
			return img, nil
		}
		if isRevoked(err) {
			revoked = cmp.Or(revoked, err)
		} else {
			isAllRevoked = false
			why = mostSpecificError(why, err)
		}
	}
	if isAllRevoked { // otherwise d is still valid under another tag
		why = cmp.Or(revoked, why)
	}
	return Image{}, why
}

// Tags returns up to n tags that guests may pull, in ascending order, starting after the tag after.
func (r *releasedRepo) Tags(ctx context.Context, after string, n int) (tags []string) {
	r.catalogue.mu.RLock()
	all := slices.Collect(maps.Keys(r.releases.tags))
	r.catalogue.mu.RUnlock()
	slices.Sort(all)
	for _, tag := range all {
		if len(tags) == n || ctx.Err() != nil {
			break
		}
		if tag <= after || (image.IsBesideTag(tag) && !strings.Contains(tag, ".")) { // skip referrers fallback tags
			continue
		}
		if _, err := r.ByTag(ctx, tag); err == nil {
			tags = append(tags, tag)
		}
	}
	return tags
}

// Newest returns up to n tagged releases that guests may pull, newest first. If there are none, the error says why.
func (r *releasedRepo) Newest(ctx context.Context, n int) (found []Image, why error) {
	return r.lastOf(ctx, r.all(), n)
}

// best returns the release to offer for the repository, or none: that with the best tag among the newest ones.
func (r *releasedRepo) best(ctx context.Context) []Image {
	all := r.all()
	newest := slices.Clone(all[max(0, len(all)-tagsPerPage):])
	slices.SortStableFunc(newest, func(a, b *release) int { return versions.Compare(a.tag, b.tag) })
	found, _ := r.lastOf(ctx, newest, 1)
	if len(found) == 0 {
		found, _ = r.Newest(ctx, 1)
	}
	return found
}

// lastOf is Newest for the given releases.
func (r *releasedRepo) lastOf(ctx context.Context, releases []*release, n int) (found []Image, why error) {
	if b := r.deps.Blocks.OfRepository(r.author, r.repo); b != nil {
		return nil, &blockedError{b.Reason}
	}
	why = errHidden
	for _, one := range slices.Backward(releases) {
		if len(found) == n || ctx.Err() != nil {
			break
		}
		if _, here := r.deps.Inventory.Get(one.infohash); (!here && r.deps.Blocks.Of(one.root.Digest.String()) == nil) || image.IsBesideTag(one.tag) {
			continue
		}
		if now, _ := r.releaseByTag(one.tag); now != one {
			continue
		}
		if img, err := r.visibleImage(ctx, one, true); err == nil {
			found = append(found, img)
		} else if !isRevoked(err) {
			why = mostSpecificError(why, err)
		}
	}
	if len(found) > 0 {
		return found, nil
	}
	r.catalogue.mu.RLock()
	last := r.releases.newest
	r.catalogue.mu.RUnlock()
	if last != nil {
		why = mostSpecificError(why, r.refusal(last))
	}
	return nil, why
}

// visibleImage returns the Image for the release one, if it is stored, passes verification and is not blocked. byTag
// says whether to verify it for a pull by tag or by digest.
func (r *releasedRepo) visibleImage(ctx context.Context, one *release, byTag bool) (Image, error) {
	ofImage := r.deps.Blocks.Of(one.root.Digest.String(), one.infohash.String())
	if b := cmp.Or(ofImage, r.deps.Blocks.OfRepository(r.author, r.repo)); b != nil {
		return Image{}, &blockedError{b.Reason}
	}
	hold, here := r.deps.Inventory.Get(one.infohash)
	if !here || hold.Map.Image.Digest != one.root.Digest || !r.isAccepted(ctx, one, byTag) {
		return Image{}, r.refusal(one)
	}
	local := authorlog.SelfAuthor
	if r.author != r.deps.Me.ID {
		local = r.deps.Catalog.NameOf(r.author)
	}
	return Image{
		Name:     r.name,
		Repo:     r.repo,
		Tag:      one.tag,
		Root:     one.root,
		About:    r.textsOf(r.author, r.repo, one).summary(),
		entry:    one.index,
		infohash: one.infohash,
		Created:  one.created,
		Author:   r.author,
		IsOwn:    r.author == r.root,
		Local:    local + "/" + r.repo,
		Magnet:   metainfo.Magnet{Infohash: one.infohash, Name: r.repo + ":" + one.tag, Size: one.size, Author: string(r.author)}.String(),
	}, nil
}

// refusal returns the error for a release that guests cannot pull: a *revokedError if it is revoked, and otherwise
// errHidden. A revoked signature only looks absent, because clients fail on any other answer for it.
func (r *releasedRepo) refusal(one *release) error {
	if image.IsBesideTag(one.tag) {
		return errHidden
	}
	e, _, err := r.deps.Catalog.EntryAt(store.EntryAt{Author: r.author, Index: one.index})
	if err != nil {
		return errHidden
	}
	standing, err := r.deps.Ledger.Standing(e)
	if err != nil || standing.Revoked == "" {
		return errHidden
	}
	return &revokedError{name: r.name + ":" + one.tag, reason: standing.Revoked}
}

// cachedVerdict is a release's cached validation result. It expires when the validator invalidates its own cache, or
// after verdictTTL because witness cosignatures can become too old.
type cachedVerdict struct {
	accepted bool
	epoch    int
	at       time.Time
}

const verdictTTL = time.Minute

func (r *releasedRepo) isAccepted(ctx context.Context, one *release, byTag bool) bool {
	one.mu.Lock()
	defer one.mu.Unlock()
	epoch := r.deps.Validator.Verdicts.Epoch()
	if v, known := one.verdicts[byTag]; known && v.epoch == epoch && time.Since(v.at) < verdictTTL {
		return v.accepted
	}
	p, err := r.deps.Ledger.Prove(ctx, r.author, one.index)
	if err != nil {
		return false
	}
	accepted := r.deps.Validator.Verdict(ctx, ledger.Claim{Proved: p, Infohash: one.infohash.String(), Digest: one.root.Digest, Tagged: byTag}).Accepted
	if one.verdicts == nil {
		one.verdicts = map[bool]cachedVerdict{}
	}
	if ctx.Err() == nil {
		one.verdicts[byTag] = cachedVerdict{accepted, epoch, time.Now()}
	}
	return accepted
}
