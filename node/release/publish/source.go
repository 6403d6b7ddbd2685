package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upstream"
)

// ErrEngineDown marks the error of an importer whose Docker Engine may exist, but cannot be asked for its images.
var ErrEngineDown = fmt.Errorf("%w: it does not answer", api.ErrNoEngine)

// A source is an image to publish. If the user has named one of the author's earlier releases as the source, entry is
// that release, and isByTag says whether it was named by its tag rather than its digest.
type source struct {
	*image.Image
	entry   *ledger.Entry
	isByTag bool
}

// readSource imports the image of req, and checks that it may be published: it must be well-formed, must not be
// blocked, and must not leak layers of a private network. Layers that the author has released before need not be stored
// here.
func (p *Publisher) readSource(ctx context.Context, pub *publication, req ImportRequest) (src source, _ error) {
	root, entry, err := p.findSource(ctx, pub, req)
	if err != nil {
		return src, fmt.Errorf("importing %s: %w", req.Source, api.SpaceError(err))
	}
	pub.lease.AddImage(root.Digest) // with the documents that are attached to it
	img, err := image.Walk(ctx, root, p.deps.Content.ReadDocument)
	if err != nil {
		return src, fmt.Errorf("reading the image: %w", err)
	}
	if err := image.CheckLayers(ctx, root, p.deps.Content.ReadDocument); err != nil {
		return src, err
	}
	for _, ref := range pub.refs {
		if err := p.checkNotBlocked(ref.Repo, root.Digest); err != nil {
			return src, err
		}
	}
	src = source{Image: img, entry: entry, isByTag: !strings.Contains(req.Source, "@")}
	return src, p.deps.Seeder.CheckLeak(ctx, root.Digest, req.FromPrivate, req.PrivateLayers)
}

// findSource imports the image of req, and returns its root. If the source is a name of this author that Docker lacks,
// it uses the author's release of that name instead, and returns that entry too. It then downloads the release's
// manifests and configs, but not its layers.
func (p *Publisher) findSource(
	ctx context.Context, pub *publication, req ImportRequest,
) (image.Descriptor, *ledger.Entry, error) {
	root, importErr := p.importImage(ctx, pub.lease, req, pub.report)
	_, name := splitSource(req.Source, p.deps.Importers)
	if importErr == nil {
		return root, nil, importErr
	}
	t, err := p.deps.Catalog.ParseTarget(name)
	if err != nil || t.Magnet != nil || t.Author != p.deps.Me.ID {
		return root, nil, importErr
	}
	if err := pub.fetchLog(ctx, "its source is a release"); err != nil { // the advice after importErr needs it too
		return root, nil, err
	}
	if name != req.Source || (t.IsByTag() && !isAbsent(importErr)) {
		return root, nil, importErr
	}
	e, err := p.releaseNamed(ctx, t.Ref)
	if err != nil || e == nil {
		return root, nil, cmp.Or(err, fmt.Errorf("you have no such release, and Docker gives no image: %w", importErr))
	}
	root, err = rootOf(e.Release), pub.fetchDocuments(ctx, e.Release)
	if err == nil && !p.isProven(ctx, e.Release) {
		err = seed.ErrTorrentMismatch
	}
	if platform := typed.Word(req.Platform); err == nil && platform != "" {
		root, err = p.selectPlatform(ctx, root, platform)
	}
	return root, e, err
}

// isAbsent reports whether err shows that Docker lacks an image, or that Docker is not installed. It is false if Docker
// does not answer or denies access. Docker may then have a newer build under the name, so an earlier release must not
// be published in its place.
func isAbsent(err error) bool {
	if errors.Is(err, ErrEngineDown) || errors.Is(err, api.ErrEngineDenied) {
		return false
	}
	return api.IsNotFound(err) || errors.Is(err, api.ErrNoEngine)
}

// inherit returns req with the title, description and labels of the source's release filled in, where req sets none. If
// the source is not a release, it returns req unchanged.
func (src source) inherit(req api.PublishRequest) api.PublishRequest {
	if src.entry == nil {
		return req
	}
	r, labels := src.entry.Release, map[string]string{}
	maps.Copy(labels, r.Labels)
	maps.Copy(labels, req.Labels)
	req.Title, req.Description, req.Labels = cmp.Or(req.Title, r.Title), cmp.Or(req.Description, r.Description), labels
	return req
}

// guardSource keeps the new release r from undoing what another machine does to the source release during the publish.
// If the source is revoked meanwhile, the commit fails. If r only repeats the source under the same tag, nothing is
// signed, so a tag that has moved on meanwhile is not moved back.
func (p *Publisher) guardSource(r plannedRelease, src source) {
	from, was := src.entry, src.entry.Release
	if src.isByTag && was.Repo == r.release.Repo && was.Tag == r.release.Tag && signing.SameRelease(*was, r.release) {
		r.FindExisting = func() (uint64, bool, error) { return from.Index, true, nil }
	}
	r.require(func() error {
		_, err := p.validEntry(from.Index)
		return err
	})
}

// importImage copies the image into the blob store. It returns its root, or the manifest of req.Platform if that is
// set.
func (p *Publisher) importImage(
	ctx context.Context, lease *blobs.Lease, req ImportRequest, report func(api.Progress),
) (image.Descriptor, error) {
	transport, name := splitSource(req.Source, p.deps.Importers)
	imp, ok := p.deps.Importers[transport]
	if !ok {
		return image.Descriptor{}, fmt.Errorf("%w: unknown transport %q", api.ErrBadRequest, transport)
	}
	req.Platform = typed.Word(req.Platform)
	req.ResolveTag = func(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
		return p.digestToSign(ctx, ref, req.Insecure)
	}
	root, err := imp(ctx, lease, name, req, func(item string, done, total int64) {
		report(api.Progress{Step: "import", Item: item, Done: done, Total: total})
	})
	named := root.Digest
	if err == nil && req.Platform != "" {
		root, err = p.selectPlatform(ctx, root, req.Platform)
	}
	if err == nil && transport == storedTransport {
		err = p.checkStored(ctx, named, root)
	}
	return root, err
}

func (p *Publisher) selectPlatform(
	ctx context.Context, root image.Descriptor, platform string,
) (image.Descriptor, error) {
	parsed, err := image.ParsePlatform(platform)
	if err != nil {
		return root, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return image.Select(ctx, root, parsed, p.deps.Content.ReadDocument)
}

// splitSource splits "transport:name"; a source without a known transport is the
// Docker Engine's.
func splitSource(source string, known map[string]Importer) (transport, name string) {
	if t, rest, ok := strings.Cut(source, ":"); ok {
		if _, ok := known[t]; ok {
			return t, strings.TrimPrefix(rest, "//")
		}
	}
	return EngineTransport, source
}
