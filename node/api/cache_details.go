package api

import (
	"context"
	"fmt"
	"slices"
)

type CacheDetailsRequestBody struct {
	Images []string `json:"images"` // HOST/REPO@DIGEST
}

type CacheDetailsResponseBody struct {
	Details []CacheDetails `json:"details"` // in the order of the request
}

// MaxHolderQuery limits the images whose holders a node looks up at once.
const MaxHolderQuery = 500

// CacheDetails are the facts about a cached image that cost too much for every list. Show includes them.
//
// See [Client.CacheDetails].
type CacheDetails struct {
	// Signatures is the number of cosign signatures that this node has stored, valid or not.
	Signatures int `json:"signatures,omitempty"`
	// Members are the members of the site that have a complete platform.
	Members []CacheHolder `json:"members,omitempty"`
	// MembersUnknown is the number of members that did not answer, or are too old to. They may have the image too.
	MembersUnknown int `json:"members_unknown,omitempty"`
}

// MaxCacheDetails limits the images in one call of [Client.CacheDetails].
const MaxCacheDetails = 2 * MaxHolderQuery

// CacheDetails returns the details of each HOST/REPO@DIGEST in names. The node asks all members of its site.
func (c *Client) CacheDetails(ctx context.Context, names []string) ([]CacheDetails, error) {
	var all []CacheDetails
	for batch := range slices.Chunk(names, MaxCacheDetails) {
		res, err := call(ctx, c, RouteCacheDetails, CacheDetailsRequestBody{batch})
		if err != nil {
			return nil, err
		}
		if len(res.Details) != len(batch) {
			return nil, fmt.Errorf("the node described %d of %d images", len(res.Details), len(batch))
		}
		all = append(all, res.Details...)
	}
	return all, nil
}
