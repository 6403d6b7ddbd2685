package api

import (
	"context"
)

type PreheatResponseBody struct {
	Members []Preheated `json:"members"`
}

// PreheatRequest asks the nodes of a site to fetch images before clients pull them.
//
// See [Client.Preheat]. Set Images, and either Site for all nodes of the site or Members for some of them.
type PreheatRequest struct {
	// Images are references or magnet links, as for a fetch.
	Images []string `json:"images"`
	// Site asks all nodes that share this node's site secret to fetch the images, this node included.
	Site bool `json:"site,omitempty"`
	// Members lists the individual nodes that should fetch the images, by machine name or peer ID. Use it instead of
	// asking the whole site.
	Members []string `json:"members,omitempty"`
	// Platform is the only platform to fetch, as os/arch[/variant]. By default, each node fetches its own platform.
	Platform string `json:"platform,omitempty"`
	// Load also loads the images into Docker.
	Load bool `json:"load,omitempty"`
}

// Preheated is the result of prefetching one image on one node.
//
// See [Client.Preheat].
type Preheated struct {
	SiteMember
	Image   string  `json:"image"`
	State   string  `json:"state"`            // done, failed
	Digest  string  `json:"digest,omitempty"` // digest of the image for the fetching node's platform
	Size    int64   `json:"size"`             // bytes
	Seconds float64 `json:"seconds"`
	Code    string  `json:"code,omitempty"` // error code
	Why     string  `json:"why,omitempty"`
	// Old is a warning if the image's registry is down or has deleted the tag, and the node used its last answer.
	Old string `json:"old,omitempty"`
}

// Preheat prefetches images on the nodes of the site, and returns their results.
func (c *Client) Preheat(ctx context.Context, req PreheatRequest, progress func(Progress)) ([]Preheated, error) {
	res, err := stream(ctx, c, RoutePreheat, req, progress)
	return res.Members, err
}
