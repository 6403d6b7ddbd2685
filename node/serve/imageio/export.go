package imageio

import (
	"context"
	"fmt"
	"io"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/transport"
)

// Exporters returns the exporters of fetched images, keyed by skopeo's transport names.
func Exporters() map[string]fetch.Exporter {
	return map[string]fetch.Exporter{
		"oci":            toLayout,
		"oci-archive":    toOCIArchive,
		"docker-archive": toDockerArchive,
	}
}

func toLayout(
	ctx context.Context, root image.Descriptor, src fetch.Source, path, refName, platform string, report progressFunc,
) error {
	root, err := selectManifest(ctx, root, platform, src)
	if err != nil {
		return err
	}
	ctx, dir, chosen := resolvePath(ctx, path)
	if chosen == "" {
		return transport.SaveLayout(ctx, dir, root, refName, src, report)
	}
	if err := transport.CheckRefName(chosen); err != nil {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return transport.WriteLayout(ctx, dir, root, chosen, src, report)
}

func toOCIArchive(
	ctx context.Context, root image.Descriptor, src fetch.Source, path, refName, platform string, report progressFunc,
) error {
	root, err := selectManifest(ctx, root, platform, src)
	if err != nil {
		return err
	}
	ctx, file, chosen := resolvePath(ctx, path)
	write := transport.WriteArchive
	if chosen != "" && !transport.IsTagOf(refName, chosen) {
		if err := transport.CheckRefName(chosen); err != nil {
			return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
		refName, write = chosen, transport.WriteNamedArchive
	}
	return writeArchive(ctx, file, func(w io.Writer) error {
		return write(ctx, w, root, refName, nil, src, report)
	})
}

func toDockerArchive(
	ctx context.Context, root image.Descriptor, src fetch.Source, path, refName, platform string, report progressFunc,
) error {
	root, err := selectManifest(ctx, root, platform, src)
	if err != nil {
		return err
	}
	ctx, file, chosen := resolvePath(ctx, path)
	if chosen != "" && !transport.IsTagOf(refName, chosen) {
		if refName, err = transport.DockerName(chosen); err != nil {
			return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
	}
	return writeArchive(ctx, file, func(w io.Writer) error {
		return transport.WriteDockerArchive(ctx, w, root, refName, nil, src, report)
	})
}

// writeArchive stores the output of write in file, compressed as the file's extension says.
func writeArchive(ctx context.Context, file string, write func(io.Writer) error) error {
	write, err := transport.CompressFor(file, write)
	if err != nil {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return transport.DiskOf(ctx).Write(ctx, file, write)
}

// selectManifest returns the manifest for platform, or root if platform is empty. It keeps the annotations of root.
func selectManifest(
	ctx context.Context, root image.Descriptor, platform string, src fetch.Source,
) (image.Descriptor, error) {
	p, err := parsePlatform(platform)
	if err != nil || p == nil {
		return root, err
	}
	manifest, err := image.Select(ctx, root, *p, transport.Documents(src))
	manifest.Annotations = root.Annotations
	return manifest, err
}

func parsePlatform(s string) (*ocispec.Platform, error) {
	if s == "" {
		return nil, nil
	}
	p, err := image.ParsePlatform(s)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return &p, nil
}
