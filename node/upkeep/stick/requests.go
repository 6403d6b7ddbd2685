package stick

import (
	"time"

	"github.com/dockchains/dockchain/node/api/errdefs"
)

// ExportRequest asks to fetch images, and to write them to a stick with their signatures and their authors' logs.
type ExportRequest struct {
	Targets []Target `json:"targets"`
	// Export is "oci:DIR" or "oci-archive:FILE", with an absolute path. An existing stick in DIR is updated.
	Export string `json:"export"`
	// Since is the absolute path of an earlier stick, or of its dockchain.json. The layers of its images are left out.
	Since   string        `json:"since,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"` // as in a FetchRequest
}

// A Target is an image to export.
type Target struct {
	Name string `json:"name"` // as in a FetchRequest
	// Platform is for an image of another registry; the default is the node's. A release travels with all its platforms.
	Platform string `json:"platform,omitempty"`
}

// ImportRequest asks to import and pin the images of a stick, or of a layout or tar that another tool has written.
type ImportRequest struct {
	// Source is "oci:DIR[:NAME]", "oci-archive:FILE[:NAME]" or "docker-archive:FILE[:NAME]", with an absolute path.
	Source string `json:"source"`
	// As is HOST/REPO[:TAG], for images that their layout does not name.
	As string `json:"as,omitempty"`
	// AllowOlder moves the tags of other registries even if a later stick has set them.
	AllowOlder bool `json:"allow_older,omitempty"`
}

// Result says what an export or import has done.
type Result struct {
	Images   []ImageResult `json:"images"`
	Logs     []LogResult   `json:"logs"`
	Warnings []string      `json:"warnings,omitempty"`
}

// ImageResult is the outcome for one image.
type ImageResult struct {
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
	Failure
}

// LogResult is the outcome for one author's log.
type LogResult struct {
	Author  string `json:"author"`
	Name    string `json:"name"`    // your name for the author
	Entries uint64 `json:"entries"` // on the stick
	Failure
}

// Failure says why an image or log is missing. It is empty after a success.
type Failure struct {
	Error string `json:"error,omitempty"`
	Code  string `json:"code,omitempty"` // as in an Error
	Hint  string `json:"hint,omitempty"`
}

func failureOf(err error) Failure {
	if err == nil {
		return Failure{}
	}
	p, _ := errdefs.Lookup(err)
	return Failure{Error: err.Error(), Code: p.Code, Hint: p.Hint}
}
