package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/query/imagediff"
)

// DiffRequest names the two images that [Client.Diff] compares. Most callers set only From and To.
//
// See [imagediff.DiffRequest] for its fields.
type DiffRequest = imagediff.DiffRequest

// Diff is the result of [Client.Diff]. It describes how the second of two images differs from the first.
//
// See [imagediff.Diff] for its fields.
type Diff = imagediff.Diff

// RebuildRequest asks [Client.Rebuild] for a script that rebuilds an image. Set Target to the image. Source and
// Revision override the git repository and commit that the image's provenance names.
//
// See [imagediff.RebuildRequest] for its fields.
type RebuildRequest = imagediff.RebuildRequest

// Rebuild is the result of [Client.Rebuild]: a shell script that builds an image again from its source, and compares
// the result with the original.
//
// See [imagediff.Rebuild] for its fields.
type Rebuild = imagediff.Rebuild

// Parts of a [Diff].
type (
	PlatformDiff = imagediff.PlatformDiff
	FileDiff     = imagediff.FileDiff
	Setting      = imagediff.Setting
)

// Possible outcomes of a [Diff].
const (
	Same           = imagediff.Same
	SameFiles      = imagediff.SameFiles
	SameButForLogs = imagediff.SameButForLogs
	Different      = imagediff.Different
)

// Comparer compares images and generates rebuild scripts. [Client] implements it.
type Comparer interface {
	Diff(context.Context, DiffRequest, func(Progress)) (Diff, error)
	Rebuild(context.Context, RebuildRequest, func(Progress)) (Rebuild, error)
}

func (s *server) compareRoutes(mux *router) {
	if s.Comparer == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/diff", func(w http.ResponseWriter, r *http.Request) {
		r, done := s.withClientResources(r)
		defer done()
		stream(s, w, r, s.Comparer.Diff)
	})
	mux.HandleFunc("POST /api/v1/rebuild", func(w http.ResponseWriter, r *http.Request) {
		r, done := s.withClientResources(r)
		defer done()
		stream(s, w, r, s.Comparer.Rebuild)
	})
}

var _ Comparer = (*Client)(nil)

// Diff compares two images, file by file. A difference is not an error.
func (c *Client) Diff(ctx context.Context, req DiffRequest, progress func(Progress)) (Diff, error) {
	var res Diff
	err := c.stream(ctx, "diff", req, progress, &res)
	return res, err
}

// Rebuild writes a script that builds an image again from its source.
func (c *Client) Rebuild(ctx context.Context, req RebuildRequest, progress func(Progress)) (Rebuild, error) {
	var res Rebuild
	err := c.stream(ctx, "rebuild", req, progress, &res)
	return res, err
}
