package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/storage/retention"
)

// Types for pins, garbage collection and disk usage.
type (
	PinRequest     = retention.PinRequest
	Pin            = retention.Pin
	Pins           = retention.Pins
	Followed       = retention.Followed
	CollectRequest = retention.CollectRequest
	Collected      = retention.Collected
	CollectedItem  = retention.CollectedItem
	StorageStatus  = retention.StorageStatus
)

// ErrStorageQuota means that retained images fill the storage quota.
var ErrStorageQuota = errdefs.ErrStorageQuota

// storageBackend is the part of Backend for pins and garbage collection.
type storageBackend interface {
	Pin(context.Context, PinRequest, func(Progress)) (Pin, error)
	Unpin(ctx context.Context, target string) error
	Pins(context.Context) (Pins, error)
	Collect(context.Context, CollectRequest, func(Progress)) (Collected, error)
}

func (s *server) storageRoutes(mux *router) {
	mux.HandleFunc("GET /api/v1/pins", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.backend.Pins) })
	mux.HandleFunc("POST /api/v1/pins", func(w http.ResponseWriter, r *http.Request) { stream(s, w, r, s.backend.Pin) })
	mux.HandleFunc("DELETE /api/v1/pins", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.backend.Unpin(r.Context(), r.URL.Query().Get("target")))
	})
	mux.HandleFunc("GET /api/v1/kept-releases", serveRefs(s.KeptReleases))
	mux.HandleFunc("GET /api/v1/unpublished", serveRefs(s.Unpublished))
	mux.HandleFunc("POST /api/v1/gc", func(w http.ResponseWriter, r *http.Request) { stream(s, w, r, s.backend.Collect) })
}

// Pin protects an image from garbage collection, and fetches it if necessary.
func (c *Client) Pin(ctx context.Context, req PinRequest, progress func(Progress)) (Pin, error) {
	var res Pin
	err := c.stream(ctx, "pins", req, progress, &res)
	return res, err
}

// Unpin removes the pin that protects target from garbage collection, or stops fetching a repository's new images.
func (c *Client) Unpin(ctx context.Context, target string) error {
	if target == "" {
		return fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	return c.call(ctx, http.MethodDelete, "pins?"+url.Values{"target": {target}}.Encode(), nil, nil)
}

// Pins lists the pinned images and followed repositories.
func (c *Client) Pins(ctx context.Context) (Pins, error) {
	var res Pins
	err := c.call(ctx, http.MethodGet, "pins", nil, &res)
	return res, err
}

// Collect runs garbage collection.
func (c *Client) Collect(ctx context.Context, req CollectRequest, progress func(Progress)) (Collected, error) {
	var res Collected
	err := c.stream(ctx, "gc", req, progress, &res)
	return res, err
}
