package api

import (
	"context"
	"time"
)

// Cached describes an image that this node, or a member of its site, has pulled from another registry.
type Cached struct {
	Repository string    `json:"repository"`          // HOST/REPO
	Tags       []string  `json:"tags,omitempty"`      // the tags that pointed to it when they were last pulled
	LastPull   time.Time `json:"last_pull"`           // when a client or another node last asked for it
	Private    bool      `json:"private"`             // its registry does not give it to everybody
	Intranet   bool      `json:"intranet,omitempty"`  // it needs no login, but came from a private address
	Complete   bool      `json:"complete"`            // this node has all files of at least one platform
	Platforms  []string  `json:"platforms,omitempty"` // the platforms that are complete on this node
	Pinned     bool      `json:"pinned"`
	Blocked    bool      `json:"blocked,omitempty"` // the node refuses it because of a block
	// OnlyMembers is set if this node has not cached the image under this name. Other members have described it.
	OnlyMembers bool `json:"only_members,omitempty"`
	// UnmetRules says how the signatures on this node fall short of the user's rules. A pull looks for more, and fails
	// without them. Only show sets it.
	UnmetRules string `json:"unmet_rules,omitempty"`
	CacheDetails
}

// CacheHolder is a node that has all files of a cached image, for at least one platform.
type CacheHolder struct {
	Peer      string   `json:"peer"`
	Name      string   `json:"name,omitempty"`      // its host name
	Self      bool     `json:"self,omitempty"`      // it is this node
	Platforms []string `json:"platforms,omitempty"` // the complete platforms; an artifact has none
}

// SearchPage is one page of search results.
//
// See [Client.SearchPage].
type SearchPage struct {
	// Total is the number of matches on this node, plus the verified ones that index nodes sent.
	Total   int     `json:"total"`
	Results []Found `json:"results"`
	// Remote is set only if this node has left out logs that could match.
	Remote *RemoteSearch `json:"remote,omitempty"`
	// Indexing is set while this node's search index catches up with its logs. Results may be missing until then.
	Indexing *LogLag `json:"indexing,omitempty"`
	// CatchingUp is set if nothing matches, but this node has yet to get the logs of its first peer. Search again later.
	CatchingUp bool `json:"catching_up,omitempty"`
}

// RemoteSearch says whether index nodes searched the logs that this node has left out.
type RemoteSearch struct {
	// State is "available" (repeat the search with remote=true), "optional" (the same, but only long logs are missing),
	// "answered", "unanswered" (no index node answered in time), "off" (by the setting remote_search), "offline", or
	// "withheld" (the query names an alias, a private cached image, or something in a private network). The results are
	// incomplete unless it is "answered".
	State    string   `json:"state"`
	Asked    int      `json:"asked,omitempty"`    // number of index nodes that were sent the query
	Answered []string `json:"answered,omitempty"` // peer ids of those that gave a valid answer in time
	More     bool     `json:"more,omitempty"`     // one of them has more matches than it sent; narrow the search
}

// Values of RemoteSearch.State.
const (
	RemoteAvailable  = "available"
	RemoteOptional   = "optional"
	RemoteAnswered   = "answered"
	RemoteUnanswered = "unanswered"
	RemoteOff        = "off"
	RemoteOffline    = "offline"
	RemoteWithheld   = "withheld"
)

// Search returns a page of results and the total number of matches.
func (c *Client) Search(ctx context.Context, req SearchRequest) ([]Found, int, error) {
	page, err := c.SearchPage(ctx, req)
	return page.Results, page.Total, err
}

// SearchPage is like [Client.Search], but also reports whether the results are complete.
func (c *Client) SearchPage(ctx context.Context, req SearchRequest) (SearchPage, error) {
	return call(ctx, c, RouteSearch, req)
}
