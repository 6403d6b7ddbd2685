package engine

import (
	"context"
	"fmt"
	"io"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
)

// Import copies an image out of the Engine: ref is a name as the docker
// command takes it, or an image id. Layers stream into dst as the Engine sends
// them. Importing the same image again gives the same digest.
func (e *Engine) Import(ctx context.Context, ref string, dst transport.Blobs, p transport.Progress) (image.Descriptor, error) {
	return e.ImportFor(ctx, ref, nil, dst, p)
}

// ImportFor is like Import for a caller that needs only one platform. The result may include others. If platform is
// nil and the Engine has several of the image's platforms but not all, it returns [api.ErrSomePlatforms].
func (e *Engine) ImportFor(
	ctx context.Context, ref string, platform *ocispec.Platform, dst transport.Blobs, p transport.Progress,
) (root image.Descriptor, err error) {
	x, err := e.importedExport(ctx, ref, platform)
	if err == nil {
		root, err = e.importExport(ctx, x, dst, p)
	}
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("importing %s from the Docker Engine: %w", ref, err)
	}
	return root, nil
}

// importExport copies x to dst, from the Engine's content store if possible, and otherwise from an archive.
func (e *Engine) importExport(
	ctx context.Context, x export, dst transport.Blobs, p transport.Progress,
) (root image.Descriptor, err error) {
	if stored := x.root(); stored != nil && x.isComplete() {
		// A proxy or an authorization plugin may deny this. The archive also explains every other failure.
		if root, err := e.importContent(ctx, *stored, dst, p); err == nil {
			return root, nil
		}
	}
	err = e.withExport(ctx, x, func(tar io.Reader) (err error) {
		root, err = transport.ReadStream(ctx, tar, "", dst, p)
		return err
	})
	return root, err
}

// importContent copies the image root out of the containerd image store. Unlike docker save, it transfers only the
// layers that dst asks for.
func (e *Engine) importContent(
	ctx context.Context, root image.Descriptor, dst transport.Blobs, p transport.Progress,
) (image.Descriptor, error) {
	content, err := e.openContentStore()
	if err != nil {
		return image.Descriptor{}, err
	}
	defer content.Close()
	return transport.ReadContent(ctx, root, content.open, dst, p)
}

func (e *Engine) importedExport(ctx context.Context, ref string, platform *ocispec.Platform) (export, error) {
	x, err := e.newExport(ctx, ref)
	switch {
	case err != nil || !e.needsPlatform(ctx, x.img):
	case platform != nil:
		x.only, err = x.img.variantFor(ctx, *platform)
	default:
		x.only, err = x.img.onlyVariant()
	}
	return x, err
}
