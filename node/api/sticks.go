package api

import (
	"context"
	"errors"
	"time"
)

// StickExportRequest asks to fetch images, and to write them to a stick with their signatures and their authors' logs.
//
// See [Client.ExportStick]. Set Targets to the images, and Export to "oci:DIR" or "oci-archive:FILE", with an absolute
// path.
type StickExportRequest struct {
	Targets []StickTarget `json:"targets"`
	// Export is "oci:DIR" or "oci-archive:FILE", with an absolute path. An existing stick in DIR is updated.
	Export string `json:"export"`
	// Since is the absolute path of an earlier stick, or of its dockchain.json. The layers of its images are left out.
	Since   string        `json:"since,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"` // as in a FetchRequest
}

// StickTarget is an image to export.
type StickTarget struct {
	Name string `json:"name"` // as in a FetchRequest
	// Platform is for an image of another registry; the default is the node's. A release travels with all its platforms.
	Platform string `json:"platform,omitempty"`
}

// StickImportRequest asks to import and pin the images of a stick, or of a layout or tar that another tool has written.
//
// See [Client.ImportStick]. Most callers set only Source, such as "oci:DIR" with an absolute path.
type StickImportRequest struct {
	// Source is "oci:DIR[:NAME]", "oci-archive:FILE[:NAME]" or "docker-archive:FILE[:NAME]", with an absolute path.
	Source string `json:"source"`
	// As is HOST/REPO[:TAG], for images that their layout does not name.
	As string `json:"as,omitempty"`
	// AllowOlder moves the tags of other registries even if a later stick has set them.
	AllowOlder bool `json:"allow_older,omitempty"`
}

// StickResult says what an export or import has done.
//
// See [Client.ExportStick] and [Client.ImportStick].
type StickResult struct {
	Images   []StickImage `json:"images"`
	Logs     []StickLog   `json:"logs"`
	Warnings []string     `json:"warnings,omitempty"`
}

// StickImage is the outcome for one image.
type StickImage struct {
	Ref        string   `json:"ref"`
	Digest     string   `json:"digest,omitempty"`
	Platforms  []string `json:"platforms,omitempty"`
	Size       int64    `json:"size,omitempty"`
	Omitted    int64    `json:"omitted,omitempty"`    // bytes of layers that an earlier stick has carried
	Signatures int      `json:"signatures,omitempty"` // the number of attached manifests: signatures, SBOMs and attestations
	Private    bool     `json:"private,omitempty"`    // its registry needed a login
	// SignedBy lists the people you trust who have validly signed the image; "me" is you.
	SignedBy []string `json:"signed_by,omitempty"`
	// Older means that the image was not imported, because a newer import has set its tag.
	Older bool `json:"older,omitempty"`
	StickFailure
}

// StickLog is the outcome for one author's log.
type StickLog struct {
	Author  string `json:"author"`
	Name    string `json:"name"`    // your name for the author
	Entries uint64 `json:"entries"` // on the stick
	StickFailure
}

// StickFailure says why an image or log is missing. It is empty after a success.
type StickFailure struct {
	Error string `json:"error,omitempty"`
	Code  string `json:"code,omitempty"` // as in an Error
	Hint  string `json:"hint,omitempty"`
}

// ExportStick fetches images, and writes them to a stick. An image that fails is no error, but has one in the result.
func (c *Client) ExportStick(
	ctx context.Context, req StickExportRequest, progress func(Progress),
) (StickResult, error) {
	return stream(ctx, c, RouteExportStick, req, progress)
}

// ImportStick imports the logs of a stick, and pins its images. An image that fails is no error, but has one in the result.
func (c *Client) ImportStick(
	ctx context.Context, req StickImportRequest, progress func(Progress),
) (StickResult, error) {
	return stream(ctx, c, RouteImportStick, req, progress)
}

// Errors from exporting or importing a stick.
var (
	// ErrStickFull means that an export does not fit on its drive.
	ErrStickFull = errors.New("the stick is full")
	// ErrStickDamaged means that a file of a stick or layout is missing, or does not match its digest.
	ErrStickDamaged = errors.New("the stick is incomplete")
	// ErrOtherNetworksStick means that the logs of a stick belong to another network.
	ErrOtherNetworksStick = errors.New("the stick belongs to another network")
)
