package main

import (
	"context"
	"errors"
	"net"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
)

// withEngine calls do with a client that, if needed is true, proxies the node's Docker connections to the Engine that
// the docker CLI would use. The node may run as another user, with another DOCKER_HOST, or in a container. If no
// Engine is configured and the default one is unreachable, the node looks for one itself.
func withEngine(ctx context.Context, c *api.Client, needed bool, do func(*api.Client) error) error {
	if !needed {
		return do(c)
	}
	return withEngineState(ctx, c, func(c *api.Client, _ bool) error { return do(c) })
}

// withEngineState is withEngine, and also tells do whether the user's Engine is down. The node cannot see that.
func withEngineState(ctx context.Context, c *api.Client, do func(c *api.Client, isDown bool) error) error {
	place, err := engine.Find()
	var e *engine.Engine
	if err == nil {
		e, err = place.Open(ctx)
	}
	if err != nil && !place.Chosen {
		return do(c, engine.IsDown(err) && !errors.Is(err, engine.ErrNotAllowed)) // the node may have the permission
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
	failed := do(lending, engine.IsDown(err))
	if err != nil && errors.Is(failed, api.ErrNoEngine) {
		return noEngineError{err}
	}
	return failed
}

// noEngineError wraps a failure to connect to the user's Docker Engine. It matches api.ErrNoEngine.
type noEngineError struct{ error }

func (e noEngineError) Is(target error) bool {
	return target == api.ErrNoEngine || (target == api.ErrEngineDenied && errors.Is(e.error, engine.ErrNotAllowed))
}

// isInEngine reports whether source refers to an image in the Docker Engine, judging by its transport prefix.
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
