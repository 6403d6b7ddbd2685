package access

import (
	"errors"

	"github.com/dockchains/dockchain/node/upstream/login"
)

// ErrNeedsLogin means that a registry requires a login for an image, and the requester may not use the node's.
var ErrNeedsLogin = errors.New("requires a login")

// A Role says how a [Requester] is related to this node, such as a guest, a member or a local client.
type Role int

// The roles that a requester can have, from the least trusted to the most.
const (
	Stranger     Role = iota // a peer or BitTorrent client that can connect; a private network admits only its own nodes
	Guest                    // a visitor of the guest listener, or the audience of a shared image
	Served                   // a machine without a node, in a range of the setting Serve
	Neighbour                // a node on the local network
	Member                   // a node with the site's secret
	OtherAccount             // an account of this machine that is not admitted; it gets no login, push or private network
	User                     // a client of the local registry that may not use the node's logins
	Local                    // a client that may use the node's logins, or the node itself
)

// A Requester is somebody who asks for a blob. The zero value is a stranger.
type Requester struct {
	Role Role
	// Login is set for a Local client that can answer a registry's challenge, or has done so.
	Login login.Client
	// Approved means that the registry lets this requester's login read the requested blob in the requested repository.
	Approved bool
	// Waived means that the node which has the requested blob asks for no login, because the blob's registry is down.
	Waived bool
	// Copy gives the same access as Waived. It is set for a member that stores the blob in preparation for an outage,
	// and does not pass it on to a client.
	Copy bool
	// SameMachine is set for a Neighbour on this machine, which can reach the same intranet.
	SameMachine bool
	// Uncounted is set for a Local requester that must not spend a registry's pull limit. See [login.Identity].
	Uncounted bool
	Fallback  Fallback
}

// A Fallback says whether a client can ask the registry directly if the node fails its request, and from where it would
// do so.
type Fallback int

// The ways in which a client can ask the registry directly if the node fails its request.
const (
	NoFallback     Fallback = iota // the client names the node, or has no other source
	LocalFallback                  // from this machine
	RemoteFallback                 // with settings that the node cannot see, as from another machine
)

// IsOutsider reports whether r is neither a client of the local registry nor a member.
func (r Requester) IsOutsider() bool { return r.Role < Member }

// As returns a requester that has only a role.
func As(role Role) Requester { return Requester{Role: role} }

// WithApproval returns r with Approved set, which says that the registry lets r's login read the requested blob.
func (r Requester) WithApproval() Requester {
	r.Approved = true
	return r
}

// Identity returns the credentials that requests to registries may carry on r's behalf.
func (r Requester) Identity() login.Identity {
	if r.Role != Local {
		return login.Identity{SkipMirrors: r.IsOutsider()}
	}
	return login.Identity{Node: true, Client: r.Login, Uncounted: r.Uncounted}
}
