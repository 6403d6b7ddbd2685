package api

import (
	"context"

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
