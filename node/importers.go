package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/engine"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/lent"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upstream"
)

// importers are where images come from, by skopeo's names. Registries are asked as for
// clients that pull through this node: with the same logins, mirrors and limits.
func importers(b *blobs.Store, registries *upstream.Client) map[string]images.Importer {
	return map[string]images.Importer{
		"oci": func(ctx context.Context, ref string, req images.PublishRequest, report func(string, int64, int64)) (image.Descriptor, error) {
			ctx, dir, name := resolvePath(ctx, ref)
			root, err := transport.ReadLayout(ctx, dir, name, b, report)
			return root, attachLayout(ctx, dir, root, b, req, err)
		},
		"oci-archive": func(ctx context.Context, ref string, req images.PublishRequest, report func(string, int64, int64)) (image.Descriptor, error) {
			ctx, path, name := resolvePath(ctx, ref)
			root, err := transport.ReadArchive(ctx, path, name, b, report)
			return root, attachLayout(ctx, path, root, b, req, err)
		},
		"docker-archive": func(ctx context.Context, ref string, _ images.PublishRequest, report func(string, int64, int64)) (image.Descriptor, error) {
			ctx, path, name := resolvePath(ctx, ref)
			return transport.ReadArchive(ctx, path, name, b, report)
		},
		"blobs": func(_ context.Context, ref string, _ images.PublishRequest, _ func(string, int64, int64)) (image.Descriptor, error) {
			return storedRoot(b, ref)
		},
		"docker": func(ctx context.Context, ref string, req images.PublishRequest, report func(string, int64, int64)) (image.Descriptor, error) {
			return transport.ReadRegistry(ctx, ref, transport.RegistryOptions{Insecure: req.Insecure, Upstream: registries, Attach: registryAttachFunc(req)}, b, report)
		},
		images.EngineTransport: func(ctx context.Context, ref string, _ images.PublishRequest, report func(string, int64, int64)) (image.Descriptor, error) {
			e, err := openEngine(ctx)
			if err != nil {
				return image.Descriptor{}, err
			}
			defer e.Close()
			root, err := e.Import(ctx, ref, b, report)
			if errors.Is(err, engine.ErrNoSuchImage) {
				err = fmt.Errorf("%w: %w", errdefs.ErrNotFound, err)
			}
			return root, err
		},
	}
}

// registryAttachFunc is attaching for who is asked for registries.
func registryAttachFunc(req images.PublishRequest) *transport.Attach {
	if attach := attachFunc(req); attach != nil {
		return &attach
	}
	return nil
}

// attachFunc hands on what a source has beside an image; nil: nobody wants it.
func attachFunc(req images.PublishRequest) transport.Attach {
	if req.Attach == nil {
		return nil
	}
	return func(subject digest.Digest, b transport.Attached) {
		a := images.Attached{Referrers: b.Referrers}
		for _, tag := range slices.Sorted(maps.Keys(b.Tagged)) {
			a.Tags = append(a.Tags, images.Tagged{Tag: tag, Root: b.Tagged[tag]})
		}
		req.Attach(subject, a)
	}
}

// attachLayout does so for an image that was read from a layout without an error.
func attachLayout(ctx context.Context, path string, root image.Descriptor, b *blobs.Store, req images.PublishRequest, err error) error {
	if attach := attachFunc(req); err == nil && attach != nil {
		return transport.AttachLayout(ctx, path, root, b, attach)
	}
	return err
}

// storedRoot describes a manifest or index that is in the blob store already.
func storedRoot(b *blobs.Store, ref string) (image.Descriptor, error) {
	d := digest.Digest(ref)
	if err := image.CheckDigest(d); err != nil {
		return image.Descriptor{}, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if _, err := b.Use(d); err != nil && !errors.Is(err, blobs.ErrNotFound) {
		return image.Descriptor{}, err
	}
	f, err := b.Open(d)
	if errors.Is(err, blobs.ErrNotFound) {
		return image.Descriptor{}, fmt.Errorf("%w: %w", errdefs.ErrNotFound, err)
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
		return image.Descriptor{}, fmt.Errorf("%w: %s: %w", errdefs.ErrBadRequest, d, err)
	}
	return image.Descriptor{MediaType: parsed.MediaType, Digest: d, Size: int64(len(doc))}, nil
}

// openEngine opens the Docker Engine that the client of a request lends, else the one that
// docker would use here.
func openEngine(ctx context.Context) (e *engine.Engine, err error) {
	if dial, ok := api.LentEngine(ctx); ok {
		e, err = engine.Over(ctx, dial)
	} else {
		e, err = engine.Open(ctx)
	}
	if errors.Is(err, engine.ErrNotAllowed) {
		err = classifiedError{err, errdefs.ErrEngineDenied}
	}
	if errors.Is(err, engine.ErrNoEngine) {
		err = classifiedError{err, errdefs.ErrNoEngine}
	}
	return e, err
}

// classifiedError is an error of a package that knows no problems, with the one that it is. What
// it says is all that is to be said.
type classifiedError struct {
	error
	kind error
}

func (p classifiedError) Unwrap() []error { return []error{p.error, p.kind} }

// exporters are where a fetched image can be written to.
func exporters() map[string]images.Exporter {
	return map[string]images.Exporter{
		"oci": func(ctx context.Context, root image.Descriptor, src images.Source, path, refName, platform string, report func(string, int64, int64)) error {
			root, err := selectManifest(ctx, root, platform, src)
			if err != nil {
				return err
			}
			ctx, dir, chosen := resolvePath(ctx, path)
			if chosen == "" {
				return transport.SaveLayout(ctx, dir, root, refName, src, report)
			}
			if err := transport.CheckRefName(chosen); err != nil {
				return fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
			}
			return transport.WriteLayout(ctx, dir, root, chosen, src, report)
		},
		"oci-archive": func(ctx context.Context, root image.Descriptor, src images.Source, path, refName, platform string, report func(string, int64, int64)) error {
			root, err := selectManifest(ctx, root, platform, src)
			if err != nil {
				return err
			}
			ctx, file, chosen := resolvePath(ctx, path)
			write := transport.WriteArchive
			if chosen != "" && !transport.IsTagOf(refName, chosen) {
				if err := transport.CheckRefName(chosen); err != nil {
					return fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
				}
				refName, write = chosen, transport.WriteNamedArchive
			}
			return transport.DiskOf(ctx).Write(ctx, file, func(w io.Writer) error { return write(ctx, w, root, refName, nil, src, report) })
		},
		"docker-archive": func(ctx context.Context, root image.Descriptor, src images.Source, path, refName, platform string, report func(string, int64, int64)) error {
			root, err := selectManifest(ctx, root, platform, src)
			if err != nil {
				return err
			}
			ctx, file, chosen := resolvePath(ctx, path)
			if chosen != "" && !transport.IsTagOf(refName, chosen) {
				if refName, err = transport.DockerName(chosen); err != nil {
					return fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
				}
			}
			return transport.DiskOf(ctx).Write(ctx, file, func(w io.Writer) error { return transport.WriteDockerArchive(ctx, w, root, refName, nil, src, report) })
		},
	}
}

// withClientFiles makes paths lead to where the client of a request is, if that lends its files.
func withClientFiles(ctx context.Context) context.Context {
	if dial, ok := api.LentFiles(ctx); ok {
		ctx = transport.On(ctx, lent.Disk{Dial: dial})
	}
	return ctx
}

// resolvePath takes a path apart, and gives a context in which it is to be used.
func resolvePath(ctx context.Context, ref string) (_ context.Context, path, name string) {
	ctx = withClientFiles(ctx)
	path, name = transport.DiskOf(ctx).Split(ctx, ref)
	return ctx, path, name
}

// selectManifest is the manifest of one platform, or the whole where none is asked for.
func selectManifest(ctx context.Context, root image.Descriptor, platform string, src images.Source) (image.Descriptor, error) {
	p, err := parsePlatform(platform)
	if err != nil || p == nil {
		return root, err
	}
	return image.Select(ctx, root, *p, transport.Documents(src))
}

func parsePlatform(s string) (*ocispec.Platform, error) {
	if s == "" {
		return nil, nil
	}
	p, err := image.ParsePlatform(s)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	return &p, nil
}

// dockerEngine is the Docker Engine, opened for each use: it may be started and
// stopped while the node runs.
type dockerEngine struct{}

func (d dockerEngine) Load(ctx context.Context, root image.Descriptor, src images.Source, name, platform string, report func(done, total int64)) error {
	_, err := d.LoadAs(ctx, root, src, images.Loading{Name: name, Platform: platform, Progress: report})
	return err
}

// Ping makes it an images.AnsweringEngine.
func (dockerEngine) Ping(ctx context.Context) error {
	e, err := openEngine(ctx)
	if err != nil {
		return err
	}
	return e.Close()
}

// LoadAs makes it a fetch.CarefulEngine.
func (dockerEngine) LoadAs(ctx context.Context, root image.Descriptor, src images.Source, l images.Loading) (string, error) {
	p, err := parsePlatform(l.Platform)
	if err != nil {
		return "", err
	}
	e, err := openEngine(ctx)
	if err != nil {
		return "", err
	}
	defer e.Close()
	id, err := e.LoadAs(ctx, root, src, engine.Loading{
		Name: l.Name, Platform: p, Yields: l.Yields, Progress: func(_ string, done, total int64) { l.Progress(done, total) },
	})
	for ours, as := range map[error]error{
		engine.ErrNameTaken: errdefs.ErrNameTaken, engine.ErrRefused: errdefs.ErrNotLoaded,
		transport.ErrElsewhere: errdefs.ErrElsewhere, image.ErrBadReference: errdefs.ErrBadRequest,
	} {
		if errors.Is(err, ours) {
			return "", classifiedError{err, as}
		}
	}
	return id, err
}
