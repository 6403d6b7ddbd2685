package authorlog

import "time"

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

// CacheDetails are the facts about a cached image that cost too much for every list. Show includes them.
type CacheDetails struct {
	// Signatures is the number of cosign signatures that this node has stored, valid or not.
	Signatures int `json:"signatures,omitempty"`
	// Members are the members of the site that have a complete platform.
	Members []CacheHolder `json:"members,omitempty"`
	// MembersUnknown is the number of members that did not answer, or are too old to. They may have the image too.
	MembersUnknown int `json:"members_unknown,omitempty"`
}

// CacheHolder is a node that has all files of a cached image, for at least one platform.
type CacheHolder struct {
	Peer      string   `json:"peer"`
	Name      string   `json:"name,omitempty"`      // its host name
	Self      bool     `json:"self,omitempty"`      // it is this node
	Platforms []string `json:"platforms,omitempty"` // the complete platforms; an artifact has none
}
