package api

import (
	"context"

	"github.com/dockchains/dockchain/node/upkeep/stick"
)

// StickExportRequest asks [Client.ExportStick] to write images to a stick: an OCI layout that also has their
// signatures, and the logs of their authors. Set Targets to the images, and Export to "oci:DIR" or "oci-archive:FILE",
// with an absolute path.
//
// See [stick.ExportRequest] for its fields.
type StickExportRequest = stick.ExportRequest

// StickTarget is an image in a StickExportRequest.
type StickTarget = stick.Target

// StickImportRequest asks [Client.ImportStick] to import and pin the images of a stick (see [StickExportRequest]), or
// of another tool's layout. Most callers set only Source, such as "oci:DIR" with an absolute path.
//
// See [stick.ImportRequest] for its fields.
type StickImportRequest = stick.ImportRequest

// StickResult is the result of [Client.ExportStick] and [Client.ImportStick]. It says which images and logs were
// written or imported, and why the others were not.
//
// See [stick.Result] for its fields.
type StickResult = stick.Result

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
