// Package engine imports images from the Docker Engine and loads images into it, using the Engine's HTTP API
// (https://docs.docker.com/reference/api/engine/, API 1.40 and later, so Docker 19.03 and later).
//
// Before version 29, the Engine stores images unpacked and without manifests, and exports them as tars of uncompressed
// layers (GET /images/get). Package node/transport converts these to images with a reproducible digest, and writes the
// hybrid tar for POST /images/load.
//
// Loads leave out the layers that the Engine has. Imports from the containerd image store read single blobs. Both fall
// back to a whole archive.
package engine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport"
)

var (
	// ErrNoEngine means that the Docker Engine is unreachable or denies access.
	ErrNoEngine = errors.New("cannot reach the Docker Engine")
	// ErrNotAllowed is wrapped together with ErrNoEngine if the user has no permission to use the Engine.
	ErrNotAllowed = errors.New("this user has no permission to use Docker")
	// ErrRefused means that the Engine rejected an image, or that it is an artifact that cannot be run.
	ErrRefused = errors.New("the Docker Engine rejected the image")
	// ErrNameTaken means that the name belongs to another image, which must not be replaced.
	ErrNameTaken = errors.New("another image has this name in the Docker Engine")
)

// Engine is a client for a reachable Docker Engine. It is safe for concurrent use.
type Engine struct {
	api      *client.Client
	fallback *transport.Fallback // has the blobs that Docker lacks; never nil
}

// Open connects to the Engine that the docker command would use; see [Find].
func Open(ctx context.Context) (*Engine, error) {
	p, err := Find()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	return p.Open(ctx)
}

// Over connects to an Engine through a custom dial function.
func Over(ctx context.Context, dial func(context.Context) (net.Conn, error)) (*Engine, error) {
	dialer := func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }
	return connect(ctx, "",
		client.WithHTTPClient(&http.Client{Transport: &http.Transport{DialContext: dialer}}),
		client.WithHost("http://docker.example.com"), // used only for the Host header
		client.WithDialContext(dialer))
}

// connect creates a client and pings the Engine. at describes the address in error messages.
func connect(ctx context.Context, at string, opts ...client.Opt) (_ *Engine, err error) {
	api, err := client.New(opts...)
	if err != nil {
		return nil, fmt.Errorf("%w%s: %w", ErrNoEngine, at, err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, api.Close())
		}
	}()
	if _, err := api.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true}); err != nil {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if errors.Is(err, fs.ErrPermission) || strings.Contains(err.Error(), "permission denied") { // the client does not wrap the cause
			return nil, fmt.Errorf("%w%s: %w: %w", ErrNoEngine, at, ErrNotAllowed, err)
		}
		return nil, fmt.Errorf("%w%s: %w", ErrNoEngine, at, err)
	}
	return &Engine{api: api, fallback: &transport.Fallback{}}, nil
}

// An installedError is the failure to reach an Engine that somebody has installed: that of a docker context, or rootless
// Docker.
type installedError struct{ error }

func (e installedError) Unwrap() error { return e.error }

// IsDown reports whether err, from [Open] or [Place.Open], leaves open that there is an Engine with images. Only a
// missing socket, an unknown host or an unknown context in config.json shows that there is none, unless it is known to
// be installed. Docker Desktop and rootless Docker remove their socket when they stop.
func IsDown(err error) bool {
	if _, ok := errors.AsType[installedError](err); ok {
		return true
	}
	if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		return lookup.IsTimeout // many resolvers answer an unknown name without dots with SERVFAIL
	}
	return err != nil && !errors.Is(err, fs.ErrNotExist) &&
		!strings.Contains(err.Error(), "ssh: Could not resolve hostname") // ssh is another program
}

// Close closes the connections to the Engine.
func (e *Engine) Close() error { return e.api.Close() }

// Version is the Engine's version, such as "20.10.24".
func (e *Engine) Version(ctx context.Context) (string, error) {
	v, err := e.api.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return "", fmt.Errorf("asking the Docker Engine for its version: %w", err)
	}
	return v.Version, nil
}

// Mirrors returns the Engine's registry mirrors for docker.io.
func (e *Engine) Mirrors(ctx context.Context) ([]string, error) {
	info, err := e.api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return nil, fmt.Errorf("asking the Docker Engine for its mirrors: %w", err)
	}
	if info.Info.RegistryConfig == nil {
		return nil, nil
	}
	return info.Info.RegistryConfig.Mirrors, nil
}

// Has reports whether the Engine has an image with the given name or ID.
func (e *Engine) Has(ctx context.Context, ref string) (bool, error) {
	_, err := e.api.ImageInspect(ctx, ref)
	if errdefs.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("asking the Docker Engine for %s: %w", ref, err)
	}
	return true, nil
}

// Remove untags an image, and deletes it if ref was its last name.
func (e *Engine) Remove(ctx context.Context, ref string) error {
	_, err := e.api.ImageRemove(ctx, ref, client.ImageRemoveOptions{PruneChildren: true})
	if err != nil {
		return fmt.Errorf("removing %s from the Docker Engine: %w", ref, imageError(err))
	}
	return nil
}

// imageError converts the Engine's not-found error to api.ErrNoSuchImage.
func imageError(err error) error {
	if errdefs.IsNotFound(err) {
		return api.ErrNoSuchImage // the Engine's message adds nothing
	}
	return err
}
