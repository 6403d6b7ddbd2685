package engine

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/containerd/errdefs"
)

// SaveArchive writes an image to w like docker save. ref is a name or an image ID. The output is not reproducible.
func (e *Engine) SaveArchive(ctx context.Context, ref string, w io.Writer) (err error) {
	name, err := e.saveName(ctx, ref)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx) // ends the Engine's work when writing fails
	defer cancel()
	tar, err := e.api.ImageSave(ctx, []string{name})
	if err != nil {
		return imageError(err)
	}
	defer func() { err = errors.Join(err, tar.Close()) }()
	_, err = io.Copy(w, tar)
	return err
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
