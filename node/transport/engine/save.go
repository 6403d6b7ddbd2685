package engine

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/containerd/errdefs"

	"github.com/dockchains/dockchain/node/api"
)

// SaveArchive writes an image to w like docker save. ref is a name or an image ID. The output is not reproducible.
// It returns [api.ErrIncompleteImage] rather than finish an archive that docker load could not use.
func (e *Engine) SaveArchive(ctx context.Context, ref string, w io.Writer) error {
	x, err := e.savedExport(ctx, ref)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx) // ends the Engine's work when writing fails
	defer cancel()
	return e.writeExport(ctx, x, w)
}

// SavedID is like [Engine.ID], but returns the ID that the image has in the output of [Engine.SaveArchive]. The two
// differ if the image was not pulled for the Engine's own platform, because it is then saved without its index.
func (e *Engine) SavedID(ctx context.Context, ref string) (string, error) {
	x, err := e.savedExport(ctx, ref)
	if errors.Is(err, api.ErrNoSuchImage) {
		return "", nil
	}
	return x.id().String(), err
}

func (e *Engine) savedExport(ctx context.Context, ref string) (export, error) {
	x, err := e.newExport(ctx, ref)
	if err == nil && e.isForeign(ctx, x.img) {
		x.only, err = x.img.onlyVariant()
	}
	return x, err
}

// ID returns the Engine's ID of an image, or "" if the image does not exist.
func (e *Engine) ID(ctx context.Context, ref string) (string, error) {
	got, err := e.api.ImageInspect(ctx, ref)
	if errdefs.IsNotFound(err) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("asking the Docker Engine for %s: %w", ref, err)
	}
	return got.ID, nil
}
