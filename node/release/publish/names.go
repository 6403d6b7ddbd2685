package publish

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/image"
)

// maxNames limits the names of one publish. Their releases enter the log together or not at all, so they must fit in
// one database transaction, and must not exceed [signing.MaxAtomic].
const maxNames = 32

// ownRefs parses the names in req.As and req.AlsoAs, and returns them in order, without duplicates. All must belong to
// this node's author.
func (p *Publisher) ownRefs(req api.PublishRequest) (refs []image.Ref, _ error) {
	if len(req.AlsoAs) >= maxNames {
		return nil, fmt.Errorf("%w: %d names, the limit is %d", api.ErrBadRequest, len(req.AlsoAs)+1, maxNames)
	}
	for _, name := range append([]string{req.As}, req.AlsoAs...) {
		ref, err := p.ownRef(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(refs, ref) {
			refs = append(refs, ref)
		}
	}
	if len(refs) > 1 && req.Propose {
		return nil, fmt.Errorf("%w: a proposal has one name; propose the names in turn", api.ErrBadRequest)
	}
	return refs, nil
}

// ownRef parses a tagged name that must belong to this node's author. A name without a slash gets the prefix "me/".
func (p *Publisher) ownRef(s string) (image.Ref, error) {
	name := p.deps.Catalog.Normalize(s)
	if name != "" && !strings.Contains(name, "/") {
		name = authorlog.SelfAuthor + "/" + name
	}
	ref, err := image.ParseRef(name)
	if err != nil {
		return ref, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	// Refuse upper-case letters instead of converting them, because a signed name cannot be changed later.
	if !strings.Contains(s, ref.Repo) && strings.Contains(strings.ToLower(s), ref.Repo) {
		return ref, fmt.Errorf("%w: %w %.300q: names have lower-case letters only; write %s",
			api.ErrBadRequest, image.ErrBadReference, s, ref)
	}
	if ref.Digest != "" {
		return ref, fmt.Errorf("%w: a release is named by a tag, not by a digest: %s", api.ErrBadRequest, s)
	}
	isOwn := ref.Author == authorlog.SelfAuthor || ref.Author == string(p.deps.Me.ID)
	// Read X/me/NAME as a name in an unknown network X, even if X is also the alias of an author.
	if !isOwn && strings.HasPrefix(ref.Repo, authorlog.SelfAuthor+"/") {
		return ref, fmt.Errorf("%w: %.64q, so nothing was published", api.ErrNoNetwork, ref.Author)
	}
	author, err := p.deps.Catalog.ResolveAuthor(ref.Author)
	if errors.Is(err, api.ErrNoAlias) {
		return ref, fmt.Errorf("%w: %w", err, api.ErrOwnName)
	}
	if err != nil {
		return ref, err
	}
	if author != p.deps.Me.ID {
		return ref, fmt.Errorf("%w: %s", api.ErrNotYours, s)
	}
	ref.Author = authorlog.SelfAuthor
	return ref, nil
}

// HasReleased reports whether the author has released anything in the repository of name, and returns that repository
// as me/REPO. The local log may lack releases that a job has made, so before it reports false it asks the keeper at
// address. An empty address means the node's configured keeper, and [keeper.NoKeeper] means that none is asked.
func (p *Publisher) HasReleased(ctx context.Context, name, address string) (repo string, has bool, _ error) {
	ref, err := p.ownRef(name)
	if err != nil {
		return "", false, err
	}
	repo = authorlog.SelfAuthor + "/" + ref.Repo
	tags, err := p.deps.Ledger.Tags(p.deps.Me.ID, ref.Repo, "", 1)
	if err != nil || len(tags) > 0 || address == keeper.NoKeeper {
		return repo, len(tags) > 0, err
	}
	pub, err := p.begin(ctx, []image.Ref{ref}, api.Way{Keeper: address}, nil)
	if err != nil {
		return repo, false, err
	}
	defer pub.close()
	has, err = pub.hasRepository(ctx, ref.Repo)
	return repo, has, err
}

// revokedWarning returns a warning if this author has revoked an earlier release of the image root, because a new
// release makes nodes accept the image again. Otherwise it returns "". It ignores a name that has been released again
// since, and a release that became invalid through a key recovery.
func (p *Publisher) revokedWarning(ctx context.Context, root digest.Digest) string {
	t := authorlog.Target{Author: p.deps.Me.ID, Ref: image.Ref{Digest: root}}
	all, _ := p.deps.Catalog.Releases(ctx, t) // only for advice
	isValid := map[string]bool{}
	for _, r := range all { // valid ones come first
		name := p.deps.Catalog.RefOf(r.Author, r.Repo, r.Tag)
		if r.Revoked == "" {
			isValid[name] = true
		} else if !isValid[name] && strings.Contains(r.Revoked, " revokes ") {
			return fmt.Sprintf("This image was revoked as %s: %s. Nodes accept it under the new release.", name, r.Revoked)
		}
	}
	return ""
}
