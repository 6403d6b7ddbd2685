package api

import (
	"context"

	"github.com/dockchains/dockchain/node/image/fsdiff"
)

// Setting is a config value that differs between two images. Values are JSON, or "" if unset.
type Setting struct {
	Name string `json:"name"`
	Was  string `json:"was"`
	Is   string `json:"is"`
}

// Verdicts of a comparison, from most to least similar.
const (
	Same           = "same"
	SameFiles      = "same files"
	SameButForLogs = "same but for logs"
	Different      = "different"
)

// DiffRequest names two images: releases, names in other registries, or sources as in a PublishRequest.
//
// See [Client.Diff]. Most callers set only From and To.
type DiffRequest struct {
	From     string `json:"from"`
	To       string `json:"to"`
	Platform string `json:"platform,omitempty"` // the only platform to compare; "" means all that both images have
	Insecure bool   `json:"insecure,omitempty"` // allows plain HTTP and unverified TLS for registries
	// Thorough also checks the layers that differ against the diff IDs in the image configs.
	Thorough bool `json:"thorough,omitempty"`
	Limit    int  `json:"limit,omitempty"` // maximum number of files listed for each differing platform; 0 means all
}

// Diff describes how the second of two images differs from the first.
//
// See [Client.Diff].
type Diff struct {
	Answer    string         `json:"answer"` // overall result: same, same files, same but for logs, or different
	From      string         `json:"from"`   // digest of the first image
	To        string         `json:"to"`     // digest of the second image
	Platforms []PlatformDiff `json:"platforms"`
	OnlyFrom  []string       `json:"only_from,omitempty"` // platforms of the first image that were not compared
	OnlyTo    []string       `json:"only_to,omitempty"`   // platforms of the second image that were not compared
	// SameStored means that the second image, or one of its platforms, is just the first image under another name
	// rather than a rebuild. Only a thorough comparison checks this.
	SameStored bool `json:"same_stored,omitempty"`
}

// PlatformDiff is the result of comparing one platform of two images.
type PlatformDiff struct {
	Platform     string              `json:"platform"`
	Answer       string              `json:"answer"`
	Compared     int                 `json:"compared"`                // number of files and directories compared
	UnreadLayers int                 `json:"unread_layers,omitempty"` // common base layers that were skipped and not counted
	Differing    int                 `json:"differing"`               // number of files that differ
	Files        []fsdiff.Difference `json:"files,omitempty"`         // the files that differ, with logs last
	Starts       []Setting           `json:"starts,omitempty"`        // differences in runtime settings, such as Entrypoint
	Remarks      []Setting           `json:"remarks,omitempty"`       // differences in labels, history and times, which do not affect the answer
}

// RebuildRequest asks for a script that rebuilds an image from source.
//
// See [Client.Rebuild]. Set Target to the image. Source and Revision override the git repository and commit that the
// image's provenance names.
type RebuildRequest struct {
	Target   string `json:"target"`             // the image: a release, a name in another registry, or a source to publish
	Platform string `json:"platform,omitempty"` // the platform to rebuild; "" means all, if the builder supports that
	Insecure bool   `json:"insecure,omitempty"` // allows plain HTTP and unverified TLS for registries
	With     string `json:"with,omitempty"`     // the builder: docker (default), buildx or buildah
	Source   string `json:"source,omitempty"`   // URL of a git repository; overrides the image's provenance
	Revision string `json:"revision,omitempty"` // git commit; overrides the image's provenance
}

// Rebuild describes how to rebuild an image from source and compare the result with the original.
//
// See [Client.Rebuild].
type Rebuild struct {
	Source   string `json:"source"`   // URL of a git repository
	Revision string `json:"revision"` // the git commit, branch or tag to build
	Says     string `json:"says"`     // where the source and revision were found
	Script   string `json:"script"`   // POSIX shell script that rebuilds and compares the image
	// Warnings names the parts of the build that the script cannot reproduce, one on each line.
	Warnings string `json:"warnings,omitempty"`
}

// Diff compares two images, file by file. A difference is not an error.
func (c *Client) Diff(ctx context.Context, req DiffRequest, progress func(Progress)) (Diff, error) {
	return stream(ctx, c, RouteDiff, req, progress)
}

// Rebuild writes a script that builds an image again from its source.
func (c *Client) Rebuild(ctx context.Context, req RebuildRequest, progress func(Progress)) (Rebuild, error) {
	return stream(ctx, c, RouteRebuild, req, progress)
}
