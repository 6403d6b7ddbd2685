package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/moby/moby/client"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
)

// Hash exports and hashes the images, and calls found with each result as soon as it is known. Shared layers are
// hashed once. The error passed to found satisfies [IsAltered] if the image is corrupt, and is api.ErrNoSuchImage if it
// was removed meanwhile.
func (e *Engine) Hash(
	ctx context.Context, all []Image, p transport.Progress, found func(Image, transport.Passed, error),
) error {
	var together []Image
	var alone [][]Image
	for _, img := range all {
		switch {
		case len(img.layers) == 0 && img.Size == 0 && len(img.manifests) == 0:
			// The image has only a config, and Docker before 25 cannot save such images.
			found(img, transport.Passed{Root: image.Descriptor{Digest: img.ID}, Configs: []digest.Digest{img.ID}}, nil)
		case img.lacksBlobs() || e.needsPlatform(ctx, img):
			alone = append(alone, []Image{img})
		default:
			together = append(together, img)
		}
	}
	h := hashing{engine: e, progress: p, found: found}
	for _, batch := range append(batches(together), alone...) {
		if err := h.batch(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// hashing holds the arguments of one call of [Engine.Hash].
type hashing struct {
	engine   *Engine
	progress transport.Progress
	found    func(Image, transport.Passed, error)
}

// batch verifies the digests of images with one docker save, and retries the failed images in two halves. An image is
// reported as bad only if it fails alone, because the Engine's errors do not name the image.
func (h hashing) batch(ctx context.Context, images []Image) error {
	switch len(images) {
	case 0:
		return nil
	case 1:
		passed, err := h.alone(ctx, images[0])
		if err != nil {
			if stopped := h.checkRunning(ctx); stopped != nil {
				return stopped
			}
		}
		h.found(images[0], passed, err)
		return nil
	}
	failed := h.together(ctx, images)
	half := len(failed) / 2
	if err := h.batch(ctx, failed[:half]); err != nil {
		return err
	}
	return h.batch(ctx, failed[half:])
}

// checkRunning returns an error if ctx has ended or the Engine has stopped.
func (h hashing) checkRunning(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if _, err := h.engine.api.Ping(ctx, client.PingOptions{}); err != nil {
		return fmt.Errorf("%w any more: %w", ErrNoEngine, err)
	}
	return nil
}

// together saves images from Docker as one archive and verifies their digests. It passes the intact images to h.found,
// and returns the others.
func (h hashing) together(ctx context.Context, images []Image) (failed []Image) {
	ids := make([]string, len(images))
	for i, img := range images {
		ids[i] = img.ID.String()
	}
	tar, err := h.engine.api.ImageSave(ctx, ids)
	if err != nil {
		return images
	}
	defer tar.Close()
	hasher, err := transport.NewHasher()
	if err != nil {
		return images
	}
	defer hasher.Close()
	archive, err := hasher.HashStream(ctx, tar, h.progress)
	if err != nil {
		return images
	}
	for _, img := range images {
		if passed, err := archive.Image(ctx, img.ID.String()); err == nil {
			h.found(img, passed, nil)
		} else {
			failed = append(failed, img)
		}
	}
	return failed
}

// alone exports img from Docker without other images, and verifies the digests of all its local platforms.
func (h hashing) alone(ctx context.Context, img Image) (transport.Passed, error) {
	if !h.engine.needsPlatform(ctx, img) {
		return h.export(ctx, export{img: img})
	}
	all := transport.Passed{Root: image.Descriptor{Digest: img.ID}}
	for _, v := range img.variants {
		passed, err := h.export(ctx, export{img: img, only: &v})
		if err != nil || len(img.variants) == 1 {
			return passed, err
		}
		all.Configs = append(all.Configs, passed.Configs...)
	}
	return all, nil
}

func (h hashing) export(ctx context.Context, x export) (passed transport.Passed, err error) {
	hasher, err := transport.NewHasher()
	if err != nil {
		return passed, err
	}
	err = h.engine.withExport(ctx, x, func(tar io.Reader) error {
		archive, err := hasher.HashStream(ctx, tar, h.progress)
		if err == nil {
			passed, err = archive.Image(ctx, x.id().String())
		}
		return err
	})
	return passed, errors.Join(err, hasher.Close())
}

// alteredLayerRegexp matches an Engine's messages about a changed or deleted file in an unpacked layer. The paths are
// those of the storage drivers, such as overlay2/ID/diff/FILE and vfs/dir/ID/FILE.
var alteredLayerRegexp = lazyregexp.New(`integrity checksum failed|could not verify layer data|` +
	`/([0-9a-z]{25,64}/(diff|merged|rootfs)|(dir|diff|subvolumes|graph)/[0-9a-z]{25,64})/.*: no such file or directory`)

// IsAltered reports whether err means that an image's content does not match its digests. This includes failures of
// the Engine's own checksums during an export, and files that were deleted from a layer.
func IsAltered(err error) bool {
	switch {
	case err == nil, errors.Is(err, api.ErrNoSuchImage):
		return false
	case transport.IsAltered(err):
		return true
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, api.ErrMissingBlobs): // the text is not the Engine's
		return false
	}
	return alteredLayerRegexp().MatchString(err.Error())
}
