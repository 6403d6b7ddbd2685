package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/query/imagesearch"
)

// CacheDetails describes a cached image of another registry: how many signatures the node has stored for it, and which
// members of the site have it. [Client.CacheDetails] returns it.
//
// See [authorlog.CacheDetails] for its fields.
type CacheDetails = authorlog.CacheDetails

type CacheDetailsRequestBody struct {
	Images []string `json:"images"` // HOST/REPO@DIGEST
}

type CacheDetailsResponseBody struct {
	Details []CacheDetails `json:"details"` // in the order of the request
}

// CacheDetails returns the details of each HOST/REPO@DIGEST in names. The node asks all members of its site.
func (c *Client) CacheDetails(ctx context.Context, names []string) ([]CacheDetails, error) {
	var all []CacheDetails
	for batch := range slices.Chunk(names, imagesearch.MaxCacheDetails) {
		var res CacheDetailsResponseBody
		if err := c.call(ctx, http.MethodPost, "cache/details", CacheDetailsRequestBody{batch}, &res); err != nil {
			return nil, err
		}
		if len(res.Details) != len(batch) {
			return nil, fmt.Errorf("the node described %d of %d images", len(res.Details), len(batch))
		}
		all = append(all, res.Details...)
	}
	return all, nil
}
