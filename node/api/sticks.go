package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/internal/release/stick"
)

// StickExportRequest asks to write images to a stick: an OCI layout that also has their signatures, and the logs of
// their authors.
type StickExportRequest = stick.ExportRequest

// StickTarget is an image in a StickExportRequest.
type StickTarget = stick.Target

// StickImportRequest asks to import and pin the images of a stick, or of another tool's layout.
type StickImportRequest = stick.ImportRequest

// StickResult says which images and logs were written or imported, and why the others were not.
type StickResult = stick.Result

// sticks serves /api/v1/sticks.
type sticks interface {
	Export(context.Context, StickExportRequest, func(Progress)) (StickResult, error)
	Import(context.Context, StickImportRequest, func(Progress)) (StickResult, error)
}

func (s *server) sticksRoutes(mux *router) {
	if s.Sticks == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/sticks/export", func(w http.ResponseWriter, r *http.Request) {
		r, done := s.withClientResources(r)
		defer done()
		stream(s, w, r, s.Sticks.Export)
	})
	mux.HandleFunc("POST /api/v1/sticks/import", func(w http.ResponseWriter, r *http.Request) {
		r, done := s.withClientResources(r)
		defer done()
		stream(s, w, r, s.Sticks.Import)
	})
}

// ExportStick fetches images, and writes them to a stick. An image that fails is no error, but has one in the result.
func (c *Client) ExportStick(ctx context.Context, req StickExportRequest, progress func(Progress)) (res StickResult, err error) {
	err = c.stream(ctx, "sticks/export", req, progress, &res)
	return res, err
}

// ImportStick imports the logs of a stick, and pins its images. An image that fails is no error, but has one in the result.
func (c *Client) ImportStick(ctx context.Context, req StickImportRequest, progress func(Progress)) (res StickResult, err error) {
	err = c.stream(ctx, "sticks/import", req, progress, &res)
	return res, err
}
