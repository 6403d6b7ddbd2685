package listing

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Members search each other's caches:
//
//	cached  {"terms":["postgres"]}  → {"name":"ci-3","images":[{"repository":"docker.io/library/postgres",…}]}
//
// An image matches if each term is part of one of its names or digests. The response has the most recently pulled
// matches that are complete and need no login. Unknown fields are ignored.
type (
	cachedRequest struct {
		Terms []string `json:"terms"`
	}
	cachedResponse struct {
		Name   string        `json:"name,omitempty"` // the host name
		Images []memberImage `json:"images"`
	}
	memberImage struct {
		Repository string          `json:"repository"`
		Tags       []string        `json:"tags,omitempty"`
		Digest     digest.Digest   `json:"digest"`
		MediaType  string          `json:"media_type"`
		Manifests  []digest.Digest `json:"manifests,omitempty"` // those of the pulled platforms
		Size       int64           `json:"size"`
		LastPull   time.Time       `json:"last_pull"`
		Intranet   bool            `json:"intranet,omitempty"`
		Platforms  []string        `json:"platforms,omitempty"`
		Held       []string        `json:"held,omitempty"` // the complete platforms
	}
)

const (
	// MaxMemberMatches limits the images that one member sends for a search.
	MaxMemberMatches = 200
	MaxMemberTags    = 100 // of one image
	maxSearchTerms   = 32
)

func (q cachedRequest) isValid() bool {
	return len(q.Terms) <= maxSearchTerms && len(strings.Join(q.Terms, "")) <= site.MaxText
}

func decodeCachedRequest(b []byte) (q cachedRequest, err error) {
	if err := json.Unmarshal(b, &q); err != nil || !q.isValid() {
		return cachedRequest{}, fmt.Errorf("%w: invalid search for cached images", api.ErrMalformed)
	}
	return q, nil
}

// decodeCachedResponse decodes a member's matches, and drops the invalid ones.
func decodeCachedResponse(b []byte) (a cachedResponse, err error) {
	if err := json.Unmarshal(b, &a); err != nil || len(a.Images) > MaxMemberMatches {
		return cachedResponse{}, fmt.Errorf("%w: invalid list of cached images", api.ErrMalformed)
	}
	a.Name = peers.CleanText(a.Name, site.MaxHostname)
	a.Images = slices.DeleteFunc(a.Images, func(m memberImage) bool { return !m.isValid() })
	return a, nil
}

// isValid keeps a member from putting free text into names, which appear in commands that users copy.
func (m memberImage) isValid() bool {
	isBadTag := func(tag string) bool {
		ref, err := upstream.ParseRef(m.Repository + ":" + tag)
		return err != nil || ref.Repository() != m.Repository || ref.Tag != tag
	}
	isBadDigest := func(d digest.Digest) bool { return image.CheckDigest(d) != nil }
	return !isBadTag("latest") && len(m.Tags) <= MaxMemberTags && !slices.ContainsFunc(m.Tags, isBadTag) &&
		!isBadDigest(m.Digest) && len(m.Manifests) <= maxHeldPlatforms && !slices.ContainsFunc(m.Manifests, isBadDigest) &&
		(image.IsIndex(m.MediaType) || image.IsManifest(m.MediaType)) && !strings.ContainsAny(m.MediaType, "; \n") &&
		validPlatforms(m.Platforms) && validPlatforms(m.Held) &&
		peers.ValidAmounts(m.Size) && m.LastPull.Year() > 0 && m.LastPull.Year() < 9999
}
