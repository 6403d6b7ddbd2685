package main

import (
	"context"
	"errors"
	"net"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/engine"
)

// withEngine calls do with a client that lends the node the Docker Engine that the docker
// command would use here, if one is needed: the node may run as somebody else, with another
// DOCKER_HOST, or in a container. Where nobody chose an Engine and none is at its usual
// place, the node looks for one itself.
func withEngine(ctx context.Context, c *api.Client, needed bool, do func(*api.Client) error) error {
	if !needed {
		return do(c)
	}
	place, err := engine.Find()
	var e *engine.Engine
	if err == nil {
		e, err = place.Open(ctx)
	}
	if err != nil && !place.Chosen {
		return do(c)
	}
	if err == nil {
		defer e.Close()
	}
	lending, stop := c.Lending(ctx, func(ctx context.Context) (net.Conn, error) {
		if err != nil {
			return nil, err
		}
		return e.Dial(ctx)
	})
	defer stop()
	failed := do(lending)
	if err != nil && errors.Is(failed, api.ErrNoEngine) {
		return noEngineError{err}
	}
	return failed
}

// noEngineError is why the Engine that was chosen here does not answer.
type noEngineError struct{ error }

func (e noEngineError) Is(target error) bool {
	return target == api.ErrNoEngine || target == api.ErrEngineDenied && errors.Is(e.error, engine.ErrNotAllowed)
}

// isInEngine tells whether a source is an image of the Docker Engine.
func isInEngine(source string) bool {
	kind, _, ok := strings.Cut(source, ":")
	if !ok {
		return true
	}
	for _, other := range append(pathTransports(), "docker", "blobs") {
		if kind == other {
			return false
		}
	}
	return true
}
