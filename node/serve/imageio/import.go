package imageio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// A progressFunc receives the progress of one item, in bytes.
type progressFunc = func(item string, done, total int64)

// Importers returns the importers into store, keyed by skopeo's transport names. They reach registries with the same
// logins, mirrors and limits as pulls through this node.
func Importers(
	store *blobs.Store, registries *upstream.Client, newStore func(*blobs.Lease) *seed.ImportStore,
) map[string]publish.Importer {
	im := importer{store, registries, newStore}
	return map[string]publish.Importer{
		"oci":                   im.fromLayout,
		"oci-archive":           im.fromOCIArchive,
		"docker-archive":        im.fromDockerArchive,
		"blobs":                 im.fromBlobs,
		"docker":                im.fromRegistry,
		publish.EngineTransport: im.fromEngine,
	}
}

type importer struct {
	blobs      *blobs.Store
	registries *upstream.Client
	newStore   func(*blobs.Lease) *seed.ImportStore
}

func (im importer) fromLayout(
	ctx context.Context, lease *blobs.Lease, ref string, req publish.ImportRequest, report progressFunc,
) (image.Descriptor, error) {
	ctx, dir, name := resolvePath(ctx, ref)
	dst := im.newStore(lease)
	root, err := transport.ReadLayout(ctx, dir, name, dst, report)
	if err != nil {
		return root, err
	}
	return root, attachLayout(ctx, dir, root, dst, req)
}

func (im importer) fromOCIArchive(
	ctx context.Context, lease *blobs.Lease, ref string, req publish.ImportRequest, report progressFunc,
) (image.Descriptor, error) {
	ctx, path, name := resolvePath(ctx, ref)
	dst := im.newStore(lease)
	root, err := transport.ReadArchive(ctx, path, name, dst, report)
	if err != nil {
		return root, err
	}
	return root, attachLayout(ctx, path, root, dst, req)
}

func (im importer) fromDockerArchive(
	ctx context.Context, lease *blobs.Lease, ref string, req publish.ImportRequest, report progressFunc,
) (image.Descriptor, error) {
	ctx, path, name := resolvePath(ctx, ref)
	return transport.ReadArchive(ctx, path, name, im.newStore(lease), report)
}

func (im importer) fromBlobs(
	_ context.Context, lease *blobs.Lease, ref string, _ publish.ImportRequest, _ progressFunc,
) (image.Descriptor, error) {
	lease.AddImage(digest.Digest(ref))
	return storedRoot(im.blobs, ref)
}

func (im importer) fromRegistry(
	ctx context.Context, lease *blobs.Lease, ref string, req publish.ImportRequest, report progressFunc,
) (image.Descriptor, error) {
	opts := transport.RegistryOptions{Insecure: req.Insecure, Upstream: im.registries, Attach: registryAttachFunc(req)}
	if req.As != "" && im.registries != nil {
		opts.Upstream = im.registries.As(login.Identity{Node: true, Signs: true}, nil)
		opts.Resolve = req.ResolveTag
	}
	return transport.ReadRegistry(ctx, ref, opts, im.newStore(lease), report)
}

func (im importer) fromEngine(
	ctx context.Context, lease *blobs.Lease, ref string, req publish.ImportRequest, report progressFunc,
) (image.Descriptor, error) {
	platform, err := parsePlatform(req.Platform)
	if err != nil {
		return image.Descriptor{}, err
	}
	dst := im.newStore(lease)
	e, err := openForExport(ctx, dst.Borrow, im.registries)
	if err != nil {
		return image.Descriptor{}, err
	}
	defer e.Close()
	root, err := e.ImportFor(ctx, ref, platform, dst, report)
	if err == nil {
		err = dst.CheckBorrowed(ctx, root)
	}
	if errors.Is(err, api.ErrNoSuchImage) {
		err = fmt.Errorf("%w: %w", api.ErrNotFound, err)
	}
	return root, err
}

// attachFunc returns a function that passes an image's attachments to req.Attach, or nil if that is nil.
func attachFunc(req publish.ImportRequest) transport.Attach {
	if req.Attach == nil {
		return nil
	}
	return func(subject digest.Digest, b transport.Attached) {
		a := publish.Attached{Referrers: b.Referrers}
		for _, tag := range slices.Sorted(maps.Keys(b.Tagged)) {
			a.Tags = append(a.Tags, publish.Tagged{Tag: tag, Root: b.Tagged[tag]})
		}
		req.Attach(subject, a)
	}
}

// registryAttachFunc returns a pointer to the callback that passes an image's attachments, such as signatures, to
// req.Attach. transport.RegistryOptions takes it in this form.
func registryAttachFunc(req publish.ImportRequest) *transport.Attach {
	if attach := attachFunc(req); attach != nil {
		return &attach
	}
	return nil
}

// attachLayout imports the attachments of root from the layout at path, if req wants them.
func attachLayout(
	ctx context.Context, path string, root image.Descriptor, b transport.Blobs, req publish.ImportRequest,
) error {
	if attach := attachFunc(req); attach != nil {
		return transport.AttachLayout(ctx, path, root, b, attach)
	}
	return nil
}

// storedRoot returns the descriptor of a manifest or index that is already in the blob store.
func storedRoot(b *blobs.Store, ref string) (image.Descriptor, error) {
	d := digest.Digest(ref)
	if err := image.CheckDigest(d); err != nil {
		return image.Descriptor{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	f, err := b.Open(d)
	if errors.Is(err, api.ErrNoBlob) {
		return image.Descriptor{}, fmt.Errorf("%w: %w", api.ErrNotFound, err)
	}
	if err != nil {
		return image.Descriptor{}, err
	}
	defer f.Close()
	doc, err := io.ReadAll(io.LimitReader(f, image.MaxManifest+1))
	if err != nil {
		return image.Descriptor{}, err
	}
	parsed, err := image.Parse("", doc)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("%w: %s: %w", api.ErrBadRequest, d, err)
	}
	return image.Descriptor{MediaType: parsed.MediaType, Digest: d, Size: int64(len(doc))}, nil
}
