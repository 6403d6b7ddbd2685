package views

import "github.com/dockchains/dockchain/node/internal/authorlog"

// SearchPage is one page of search results.
type SearchPage struct {
	// Total is the number of matches on this node, plus the verified ones that index nodes sent.
	Total   int               `json:"total"`
	Results []authorlog.Found `json:"results"`
	// Remote is set only if this node has left out logs that could match.
	Remote *RemoteSearch `json:"remote,omitempty"`
}

// RemoteSearch says whether index nodes searched the logs that this node has left out.
type RemoteSearch struct {
	// State is "available" (repeat the search with remote=true), "answered", "unanswered" (no index node answered in
	// time), "off" (by the setting remote_search), "offline", or "withheld" (the query names an alias, or something in
	// a private network). The results are incomplete unless it is "answered".
	State    string   `json:"state"`
	Asked    int      `json:"asked,omitempty"`    // number of index nodes that were sent the query
	Answered []string `json:"answered,omitempty"` // peer ids of those that gave a valid answer in time
}

// Values of RemoteSearch.State.
const (
	RemoteAvailable  = "available"
	RemoteAnswered   = "answered"
	RemoteUnanswered = "unanswered"
	RemoteOff        = "off"
	RemoteOffline    = "offline"
	RemoteWithheld   = "withheld"
)
