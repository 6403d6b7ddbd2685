package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/containerd/errdefs"
	"github.com/distribution/reference"
	"github.com/moby/moby/client"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
)

// WithFallback returns an Engine that takes the blobs that Docker lacks from f when it saves, imports or hashes an
// image. It shares e's connections.
func (e *Engine) WithFallback(f transport.Fallback) *Engine { return &Engine{api: e.api, fallback: &f} }

// An export specifies which image and platforms to save from Docker as an archive.
type export struct {
	img  Image
	tag  string   // the image's name in the archive; may be empty
	only *variant // the only platform to export; nil for all that the Engine has
}

// newExport looks up the image with the name or ID ref, and returns an export that saves all its local platforms.
func (e *Engine) newExport(ctx context.Context, ref string) (export, error) {
	img, err := e.inspect(ctx, ref)
	if err != nil {
		return export{}, err
	}
	x := export{img: img}
	// A name without a tag would export all tags of the repository.
	if n, err := reference.ParseDockerRef(ref); err == nil && slices.Contains(img.Names, reference.FamiliarString(n)) {
		x.tag = reference.FamiliarString(n)
	}
	return x, nil
}

// id returns the ID that the image has in the archive.
func (x export) id() digest.Digest {
	if x.only != nil {
		return x.only.manifest.Digest
	}
	return x.img.ID
}

// root returns the index or manifest that x has in the containerd image store, or nil if the Engine reports none.
func (x export) root() *image.Descriptor {
	if x.only != nil {
		return &x.only.manifest
	}
	return x.img.root
}

// isComplete reports whether the Engine is known to have all blobs of x.
func (x export) isComplete() bool {
	if x.only != nil {
		return x.only.complete
	}
	return x.img.classic || (len(x.img.variants) > 0 && !x.img.lacksBlobs())
}

// dockerSave requests the image in x as docker save does, and returns the unmodified tar, which may lack blobs.
func (e *Engine) dockerSave(ctx context.Context, x export) (io.ReadCloser, error) {
	name := x.tag
	if name == "" {
		name = x.img.ID.String()
	}
	var opts []client.ImageSaveOption
	if x.only != nil {
		opts = append(opts, client.ImageSaveWithPlatforms(*x.only.manifest.Platform))
	}
	tar, err := e.api.ImageSave(ctx, []string{name}, opts...)
	if errdefs.IsNotFound(err) && !e.isRemoved(ctx, x.img.ID) {
		return nil, fmt.Errorf("%w: the Engine says %q", api.ErrIncompleteImage, clip(err.Error()))
	}
	return tar, imageError(err)
}

// isRemoved reports whether image id is missing from the Engine's image list. A "not found" error from docker save
// does not prove that, because it may refer to a blob.
func (e *Engine) isRemoved(ctx context.Context, id digest.Digest) bool {
	all, err := e.IDs(ctx)
	return err == nil && !slices.Contains(all, id)
}

// writeExport writes a complete archive of x to w.
func (e *Engine) writeExport(ctx context.Context, x export, w io.Writer) (err error) {
	c := newCompleter(w, x.img, *e.fallback)
	if x.only != nil && !x.only.complete { // Docker refuses to export such a platform
		return c.assemble(ctx, x.only.manifest, x.tag)
	}
	tar, err := e.dockerSave(ctx, x)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, tar.Close()) }()
	return c.complete(ctx, tar)
}

// withExport calls read with a complete archive of x.
func (e *Engine) withExport(ctx context.Context, x export, read func(io.Reader) error) error {
	ctx, cancel := context.WithCancel(ctx) // ends the Engine's work when reading ends early
	defer cancel()
	if x.isComplete() { // saves copying every byte once more
		tar, err := e.dockerSave(ctx, x)
		if err != nil {
			return err
		}
		return errors.Join(read(tar), tar.Close())
	}
	pr, pw := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := e.writeExport(ctx, x, pw)
		pw.CloseWithError(err)
		written <- err
	}()
	err := read(pr)
	cancel()
	pr.Close()
	if cause := <-written; errors.Is(err, cause) {
		return cause // without the reader's context, which would only obscure it
	}
	return err
}
