package registry

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/gateway"
)

// ownPrefix begins the canonical names of this node's author.
const ownPrefix = authorlog.SelfAuthor + "/"

// isGatewayName reports whether Config.Gateway covers the repository with this canonical name.
func (r *Registry) isGatewayName(name string) bool {
	repo, isOwn := strings.CutPrefix(name, ownPrefix)
	return isOwn && r.Gateway.Match(repo)
}

// CheckGateway returns an error if patterns, as Config.Gateway, would hide an author, a pushed repository, this
// registry's network or one of the further networks.
func (r *Registry) CheckGateway(patterns gateway.Patterns, networks []string) error {
	for _, root := range patterns.Roots() {
		if root == r.Prefix || slices.Contains(networks, root) {
			return fmt.Errorf("%w: %s/… already means the private network %[2]s here; push under another name",
				sentinel.ErrGateway, root)
		}
		owner, err := r.Authors.OwnerOf(root)
		if err != nil {
			return err
		}
		if owner != authorlog.OwnerNone {
			return fmt.Errorf("%w: %s/… already means an author here; push under another name, or run dockchain alias rm %[2]s",
				sentinel.ErrGateway, root)
		}
	}
	return r.Bucket.View(func(tx kv.Txn) error {
		for name := range kv.Keys(tx, repoKey(""), "") {
			if patterns.Match(name) {
				return fmt.Errorf("%w: you pushed %s here, which could no longer be pulled; copy what you need, "+
					"and run dockchain repo rm %[2]s", sentinel.ErrGateway, name)
			}
		}
		return tx.Err()
	})
}

// Confined returns the handler for clients that have logged in to a gateway. Their password is in every job, so they
// reach only the repositories of Config.Gateway. They get no other registry, network, list of repositories or search.
func (r *Registry) Confined() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) { r.serve(w, req, "", true) })
}

func (r *Registry) confinedError() *Error {
	return newError(http.StatusForbidden, "DENIED", "this login reaches only "+r.Gateway.String())
}

// refuseDeletion returns an error if ref, which was found in a gateway's repository, is a release or a part of one.
// Deleting it would only hide it from jobs, while customers kept getting it. It must not revoke either: cleanup tools
// delete the platforms of live images, and the revocation of a digest is permanent.
func (r *Registry) refuseDeletion(x *requestState, ref reference) error {
	if !x.repo.isGateway {
		return nil
	}
	ctx, repo := x.req.Context(), strings.TrimPrefix(x.repo.name, ownPrefix)
	var advice string
	switch {
	case ref.tag != "":
		_, isValid, err := r.Releases.ReleasedAs(ctx, x.repo.name, ref.tag)
		if err != nil || !isValid {
			return err
		}
		advice = fmt.Sprintf("To make nodes refuse it, run: dockchain revoke %s:%s.", x.repo.name, ref.tag)
	case !r.Releases.IsPart(ctx, ref.digest, func(other string) bool { return other == repo }):
		return nil
	case r.isTagged(x, ref.digest):
		advice = fmt.Sprintf("To make nodes refuse it for good, run: dockchain revoke %s@%s.", x.repo.name, ref.digest)
	default:
		advice = "It is a part of a release, and dockchain revoke can withdraw only the whole release."
	}
	return newError(http.StatusMethodNotAllowed, "UNSUPPORTED", fmt.Sprintf("%s is published, and deleting would not "+
		"take it from anybody. %s To free space, limit the rule on the keeper: "+
		"dockchain pin --follow 'ALIAS/%s:pr-*' --keep 5", ref, advice, repo))
}

// isTagged reports whether a released tag names the image d. It is only for advice, so an error counts as no.
func (r *Registry) isTagged(x *requestState, d digest.Digest) bool {
	tags, _ := r.Lists.TagsOf(x.req.Context(), x.repo.name, d)
	return len(tags) > 0
}

// deleteTagLabel marks the empty image that regctl pushes over a tag when its deletion is refused, in order to delete
// that image next. A gateway would publish it, and customers would get it in place of the release.
const deleteTagLabel = "delete-tag"

// refuseDisguisedDeletion returns an error if p is such an image.
func (r *Registry) refuseDisguisedDeletion(x *requestState, p push) error {
	if !x.repo.isGateway || len(p.tags) != 1 || p.document.Config == nil {
		return nil
	}
	img, err := image.Walk(x.req.Context(), p.root(), r.suppliedDocuments(x, p))
	if err != nil || img.Labels[deleteTagLabel] != p.tags[0] {
		return nil //nolint:nilerr // storing or publishing the image reports it
	}
	return r.refuseDeletion(x, reference{tag: p.tags[0]})
}
