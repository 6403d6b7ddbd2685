package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// ReferrersRequest is a query for the OCI referrers of a digest, such as signatures, SBOMs and attestations.
type ReferrersRequest struct {
	Name         string // the repository, as AUTHOR/REPO or HOST/REPO
	Subject      digest.Digest
	ArtifactType string // list only referrers of this type; empty matches any type
	Client       string // the User-Agent header of the requesting client
	Peek         bool   // only list the referrers; the client is not pulling them yet
}

// A ReferrersResult is the answer to a [ReferrersRequest].
type ReferrersResult struct {
	Manifests []image.Descriptor
	Old       string // a warning if the registry is down, and this is its last answer
}

// Referrers lists the OCI referrers of a digest, such as signatures and SBOMs, except those pushed to the local
// registry. For an image of another registry, it queries that registry, and falls back to its last answer in an outage.
// For a dockchain author's image, it reads the index of referrers that the author published as a separate release (see
// package publish). That release is verified and fetched like any other.
//
// If no source is available it returns api.ErrNotFound, so that clients fall back to the tag schema. If the
// author's log is stored and has no such release, the list is empty.
func (p *Puller) Referrers(ctx context.Context, who access.Requester, req ReferrersRequest) (ReferrersResult, error) {
	if p.IsThirdParty(req.Name) {
		return p.upstreamReferrers(ctx, who, req)
	}
	for overtaken := 0; ; overtaken++ {
		list, err := p.releasedReferrers(ctx, who, req)
		if overtaken == api.MaxSupersededRetries || !api.IsSuperseded(err) {
			return ReferrersResult{Manifests: list}, err
		}
	}
}

// releasedReferrers returns the OCI referrers of req.Subject, such as signatures, from the list that the image's
// author has published.
func (p *Puller) releasedReferrers(
	ctx context.Context, who access.Requester, req ReferrersRequest,
) ([]image.Descriptor, error) {
	target := req.Name + ":" + image.ReferrersTag(req.Subject)
	t, err := p.deps.Catalog.ParseTarget(target)
	if err != nil {
		return nil, err
	}
	if t.Author == p.deps.Me.ID {
		if none, err := p.isKnownMissing(ctx, t); none || err != nil {
			return nil, err
		}
	}
	index := transfers.PullRequest{Target: target, Client: req.Client, Peek: req.Peek}
	got, err := p.deps.Fetcher.PullReleased(ctx, index)
	switch {
	case api.IsNotFound(err), errors.Is(err, api.ErrTimeout), errors.Is(err, api.ErrOffline):
		if none, err := p.isKnownMissing(ctx, t); none || err != nil {
			return nil, err
		}
		return nil, fmt.Errorf("%w: no reachable node has the referrers of %s: %w", api.ErrNotFound, req.Subject, err)
	case err != nil || !image.IsIndex(got.Root.MediaType):
		return nil, err
	}
	list, err := p.readIndex(ctx, who, authorlog.RepoName(t), got.Root, req.Peek)
	if err != nil {
		return nil, fmt.Errorf("reading the referrers of %s: %w", req.Subject, err)
	}
	return filterByArtifactType(list, req.ArtifactType), nil
}

// isKnownMissing reports whether the log of t's author is stored locally and has no release for t.
func (p *Puller) isKnownMissing(ctx context.Context, t authorlog.Target) (bool, error) {
	if _, err := p.deps.Ledger.Head(t.Author); err != nil {
		return false, nil //nolint:nilerr // the log is not stored
	}
	released, err := p.deps.Catalog.IsReleased(ctx, t.Text)
	return !released, err
}

// readIndex returns the manifests listed in root, an index that an author published in repository name. peek means
// that the client is not pulling those manifests yet.
func (p *Puller) readIndex(
	ctx context.Context, who access.Requester, name string, root image.Descriptor, peek bool,
) ([]image.Descriptor, error) {
	c, err := p.deps.Fetcher.OpenReleased(ctx, who, name, root.Digest, peek)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	b, err := io.ReadAll(io.LimitReader(c, image.MaxManifest+1))
	if err != nil {
		return nil, err
	}
	if root.Digest.Algorithm().FromBytes(b) != root.Digest {
		return nil, fmt.Errorf("%w: %s is damaged", api.ErrMalformed, root.Digest)
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil {
		return nil, err
	}
	return doc.Manifests, nil
}

func filterByArtifactType(list []image.Descriptor, artifactType string) (out []image.Descriptor) {
	for _, d := range list {
		if artifactType == "" || d.ArtifactType == artifactType {
			out = append(out, d)
		}
	}
	return out
}
