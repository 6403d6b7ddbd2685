package imageio

import (
	"context"
	"errors"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/upstream"
)

// Engine loads images into the Docker Engine. It connects for each call, because Docker may start and stop
// while the node runs.
type Engine struct{}

// Ping returns an error if Docker does not respond.
func (Engine) Ping(ctx context.Context) error {
	e, err := OpenEngine(ctx)
	if err != nil {
		return err
	}
	return e.Close()
}

// LoadAs loads an image as l specifies, and returns its ID in Docker.
func (Engine) LoadAs(ctx context.Context, root image.Descriptor, src fetch.Source, l fetch.Loading) (string, error) {
	p, err := parsePlatform(l.Platform)
	if err != nil {
		return "", err
	}
	e, err := OpenEngine(ctx)
	if err != nil {
		return "", err
	}
	defer e.Close()
	id, err := e.LoadAs(ctx, root, src, engine.Loading{
		Name:     l.Name,
		Platform: p,
		Index:    l.Index,
		Yields:   l.Yields,
		Progress: func(_ string, done, total int64) { l.Progress(done, total) },
	})
	for ours, as := range map[error]error{
		engine.ErrNameTaken: api.ErrNameTaken, engine.ErrRefused: api.ErrNotLoaded,
		transport.ErrElsewhere: api.ErrElsewhere, image.ErrBadReference: api.ErrBadRequest,
	} {
		if errors.Is(err, ours) {
			return "", classifiedError{err, as}
		}
	}
	return id, err
}

// Names returns an image's id, its tags, and the repositories that it was pulled from as REPO@DIGEST.
func (Engine) Names(ctx context.Context, ref string) (id string, names []string, err error) {
	e, err := OpenEngine(ctx)
	if err != nil {
		return "", nil, err
	}
	defer e.Close()
	img, err := e.Image(ctx, ref)
	return img.ID.String(), append(img.Names, img.Origins...), err
}

// OpenEngine connects to the API client's Docker Engine if the client provides a connection, and otherwise to the
// Engine that the docker command would use.
func OpenEngine(ctx context.Context) (e *engine.Engine, err error) {
	if dial, ok := httpapi.LentEngine(ctx); ok {
		e, err = engine.Over(ctx, dial) // only the client sees why this fails
	} else {
		e, err = engine.Open(ctx)
		if errors.Is(err, engine.ErrNoEngine) && engine.IsDown(err) {
			err = classifiedError{err, publish.ErrEngineDown}
		}
	}
	if errors.Is(err, engine.ErrNotAllowed) {
		err = classifiedError{err, api.ErrEngineDenied}
	}
	if errors.Is(err, engine.ErrNoEngine) {
		err = classifiedError{err, api.ErrNoEngine}
	}
	return e, err
}

// openForExport is like OpenEngine, but takes the blobs that Docker lacks from local or from the image's registry.
func openForExport(
	ctx context.Context, local func(digest.Digest) (*os.File, error), registries *upstream.Client,
) (*engine.Engine, error) {
	e, err := OpenEngine(ctx)
	if err != nil {
		return nil, err
	}
	return e.WithFallback(transport.Fallback{Local: local, Registries: registries}), nil
}

// classifiedError adds a sentinel of package api to an error without changing its message.
type classifiedError struct {
	error
	kind error
}

func (p classifiedError) Unwrap() []error { return []error{p.error, p.kind} }
