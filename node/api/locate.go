package api

import "context"

// A Locator finds which of the node's networks knows a given image digest or author ID. [Client] implements it.
type Locator interface {
	Locate(context.Context, LocateRequest) (Location, error)
}

// A Purpose is what the caller will do with the image or ID that it looks up. The node uses it to choose among several
// networks that know the same image.
type Purpose string

// The purposes of a lookup.
const (
	ToRead   Purpose = "read"
	ToSign   Purpose = "sign"
	ToRevoke Purpose = "revoke"
	ToRemove Purpose = "remove"
	ToTalk   Purpose = "talk" // to discuss the target, which may also be a discussion thread's ID
)

// LocateRequest asks which of the node's networks an image, author or discussion thread belongs to.
//
// See [Client.Locate]. Most callers set only Target.
type LocateRequest struct {
	Target  string  `query:"target=TARGET"`
	Purpose Purpose `query:"purpose=PURPOSE"` // what the caller will do with the target; "" means ToRead
	// Default is the network that the caller would use otherwise. It wins a tie. "" means the primary network.
	Default string `query:"default=NETWORK"`
}

// Location is the network that an image, author or discussion thread belongs to.
//
// See [Client.Locate].
type Location struct {
	Network string   `json:"network,omitempty"` // the network's name; "" if the target is a name or no network knows it
	Target  string   `json:"target"`            // what to call the target in that network
	Also    []string `json:"also,omitempty"`    // other networks that have the same image
}

// Locate finds which of the networks that the node has joined contains req.Target, an image digest or an ID.
func (c *Client) Locate(ctx context.Context, req LocateRequest) (Location, error) {
	return call(ctx, c, RouteLocate, req)
}
