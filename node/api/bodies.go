package api

// These types wrap the bodies of requests and responses, for the client and the server. Callers need none of them.
type (
	PeersResponseBody struct {
		Peers []PeerStatus `json:"peers"`
	}
	AliasesResponseBody struct {
		Aliases []Alias `json:"aliases"`
	}
	VersionResponseBody struct {
		Version string `json:"version"`
		// Revision grows when clients can rely on new behaviour of the node.
		Revision int `json:"revision"`
	}
	AliasRequestBody struct {
		// Author is the author that the alias points to: an author ID, or a domain or account that the author has
		// claimed. It may be empty if the alias itself is such a domain.
		Author string `json:"author"`
		// Force sets the alias even if its name is already in use, by repositories pushed to this node or by a
		// registry.
		Force bool `json:"force,omitempty"`
	}
	ConnectRequestBody struct {
		Addr string `json:"addr"`
	}
	ExportRequestBody struct {
		Author string `json:"author"`
		Dir    string `json:"dir"`
	}
	AppendRequestBody struct {
		Proposal string `json:"proposal"`
	}
	EmptyRequestBody    struct{}
	RebuildRequestBody  struct{}
	RebuildResponseBody struct {
		Entries int `json:"entries"`
	}
)

// MaxBody bounds a request's body, in bytes.
const MaxBody = 1 << 20
