package api

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// TopImages is a ranked list of the images that ran on this machine.
type TopImages struct {
	Images []RanImage `json:"images"`
	Total  int        `json:"total"`
}

// RanImage shows how an image ran on this machine.
type RanImage struct {
	Name    string `json:"name,omitempty"`    // the reference from which its last containers were made
	Digest  string `json:"digest,omitempty"`  // digest of its manifest or index, if Docker knows it
	Config  string `json:"config,omitempty"`  // digest of its configuration
	Release string `json:"release,omitempty"` // AUTHOR/REPOSITORY:TAG if somebody released it
	runs.Days
	Ends    map[runs.Class]int `json:"ends,omitempty"` // how containers ended, and how often
	Running int                `json:"running,omitempty"`
	Last    time.Time          `json:"last"` // the last day on which it ran
}

// TopRequest filters and orders the results of [Client.Top].
//
// See [Client.Top]. By default, the images with the most days without a failure come first. Set Worst to list those
// that failed, Image to filter by name, or Limit.
type TopRequest struct {
	// Worst lists only images with failures, those with the most failed days first. By default, the most clean days
	// come first.
	Worst bool
	// Image filters by a substring of a name or a prefix of a digest. Empty matches all images.
	Image string
	Limit int // maximum number of results; 0 means no limit
}

// Top ranks images by how well they ran on the node's machine.
func (c *Client) Top(ctx context.Context, req TopRequest) (TopImages, error) {
	params := TopParams{Image: req.Image, Limit: req.Limit}
	if req.Worst {
		params.Order = "worst"
	}
	return call(ctx, c, RouteTop, params)
}
