package signing

import (
	"context"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/versions"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// A tagRevocation is the revocation of a tag, which may be only proposed.
type tagRevocation struct {
	latest     index.Record // the tag's latest release
	lastValid  uint64
	isProposed bool
}

// covers reports whether r is revoked once v is in the log.
func (v tagRevocation) covers(r authorlog.Release) bool {
	isReplaced := r.Digest == v.latest.Digest && !r.IsCurrent
	return r.Repo == v.latest.Repo && r.Index > v.lastValid && (r.Tag == v.latest.Tag || isReplaced)
}

// addEffects adds to res what stays valid and what ends, if req revokes a tag.
func (signer *Signer) addEffects(ctx context.Context, res *api.Revoked, req api.RevokeRequest) error {
	catalog := signer.deps.Catalog
	t, err := catalog.ParseTarget(req.Target)
	if err != nil || !t.IsByTag() {
		return nil
	}
	latest, err := catalog.Resolve(ctx, t.Author, t.Ref.Repo, t.Ref.Tag)
	if err != nil {
		return err
	}
	v := tagRevocation{latest: latest, lastValid: req.LastValid, isProposed: res.Proposal != ""}
	valid, err := signer.validAfter(ctx, v, image.Ref{Digest: latest.Digest})
	if err != nil {
		return err
	}
	if len(valid) > 0 {
		res.ValidDigest, res.ValidTags = latest.Digest.String(), signer.currentTags(valid)
	}
	res.Ended, err = signer.newestEnded(ctx, v)
	return err
}

// previewRevocation returns the tags that end if req revokes a digest.
func (signer *Signer) previewRevocation(ctx context.Context, req api.RevokeRequest) (api.Revoked, error) {
	res := api.Revoked{Author: string(signer.deps.Me.ID)}
	w, err := signer.withdrawalFor(ctx, req)
	if err != nil {
		return res, err
	}
	t := authorlog.Target{Author: signer.deps.Me.ID}
	if w != nil {
		res.What, t.Author, t.Ref.Digest = w.String(), w.Author, w.Digest
	} else {
		st, err := signer.revocation(req)
		if err != nil {
			return res, err
		}
		res.What, t.Ref.Digest = st.String(), st.Digest
	}
	if t.Ref.Digest == "" {
		return res, nil
	}
	all, err := signer.deps.Catalog.Releases(ctx, t)
	isUnaffected := func(r authorlog.Release) bool { return r.Revoked != "" || r.Index <= req.LastValid }
	res.EndingTags = signer.currentTags(slices.DeleteFunc(all, isUnaffected))
	return res, err
}

// currentTags returns the names of those releases whose tags have not moved on, separated by commas.
func (signer *Signer) currentTags(releases []authorlog.Release) string {
	var names []string
	for _, r := range releases {
		if r.IsCurrent {
			names = append(names, signer.deps.Catalog.RefOf(r.Author, r.Repo, r.Tag))
		}
	}
	slices.SortFunc(names, versions.CompareNames)
	return strings.Join(names, ",")
}

// validAfter returns the author's releases of ref that v leaves valid.
func (signer *Signer) validAfter(ctx context.Context, v tagRevocation, ref image.Ref) ([]authorlog.Release, error) {
	all, err := signer.deps.Catalog.Releases(ctx, authorlog.Target{Author: v.latest.Author, Ref: ref})
	return slices.DeleteFunc(all, func(r authorlog.Release) bool { return r.Revoked != "" || (v.isProposed && v.covers(r)) }), err
}

// newestEnded returns NAME@DIGEST for the tag's newest image that v leaves no valid release in its repository, or "".
func (signer *Signer) newestEnded(ctx context.Context, v tagRevocation) (string, error) {
	// That is usually the latest image, which spares reading the log before its release.
	first := v.lastValid + 1
	ended, err := signer.newestEndedSince(ctx, v, max(first, v.latest.Index))
	if ended != "" || err != nil || v.latest.Index <= first {
		return ended, err
	}
	return signer.newestEndedSince(ctx, v, first)
}

// newestEndedSince is newestEnded for the releases from the entry first on.
func (signer *Signer) newestEndedSince(ctx context.Context, v tagRevocation, first uint64) (string, error) {
	var images []digest.Digest
	err := signer.deps.Ledger.EntriesOf(ctx, v.latest.Author, first, func(e *ledger.Entry) error {
		if r := e.Release; r != nil && r.Repo == v.latest.Repo && r.Tag == v.latest.Tag {
			images = append(images, r.Image.Digest)
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	for _, d := range slices.Backward(slices.Compact(images)) {
		ref := image.Ref{Author: signer.deps.Catalog.NameOf(v.latest.Author), Repo: v.latest.Repo, Digest: d}
		valid, err := signer.validAfter(ctx, v, ref)
		if err != nil {
			return "", err
		}
		if len(valid) == 0 {
			return ref.String(), nil
		}
	}
	return "", nil
}
