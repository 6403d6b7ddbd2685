package api

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// InviteRequest asks to let somebody into a private network.
//
// See [Client.Invite]. Set Name to what the members will call the newcomer. ReadOnly and Until limit the membership.
type InviteRequest struct {
	Name     string    `json:"name"`                // what all members call the newcomer
	ReadOnly bool      `json:"read_only,omitempty"` // may download and seed, but not publish
	Until    time.Time `json:"until,omitzero"`      // when the membership ends; default: never
	// At are up to three addresses by which the newcomer finds the network, as multiaddrs.
	// Default: this node's.
	At []string `json:"at,omitempty"`
	Way
}

// Invited is the result of inviting someone to a private network.
//
// See [Client.Invite].
type Invited struct {
	Said
	Name string `json:"name"`
	// Invitation is the one-line text that the new member needs to join. It is a secret, and the node does not store
	// it.
	Invitation string `json:"invitation"`
	Addresses  int    `json:"addresses"` // number of addresses in the invitation
	// NameKeptBy is set if the name stays with an author of an earlier invitation. It is that author's id.
	NameKeptBy string `json:"name_kept_by,omitempty"`
}

// RemoveMemberRequest asks to remove a member from a private network.
//
// See [Client.RemoveMember]. Set Name to the member's name.
type RemoveMemberRequest struct {
	Name string `json:"name"`
	Way
}

// NormalizeNetworkName returns the canonical form of a member or network name.
func NormalizeNetworkName(name string) string { return strings.ToLower(typed.Word(name)) }

// MaxNetworkName limits the length of a network's name. It leaves room in protocol names for the suffix that a private
// network appends.
const MaxNetworkName = 24

// CheckNetworkName returns an error if name is not a valid name for a private network.
func CheckNetworkName(name string) error {
	switch {
	case name == "public" || name == "me" || name == "localhost":
		return fmt.Errorf("%w: a private network cannot be called %s", ErrBadRequest, name)
	case len(name) > MaxNetworkName || ledger.CheckMemberName(name) != nil || ledger.CheckNetwork(name) != nil:
		return fmt.Errorf("%w: a network's name is at most %d lower-case letters and digits, with - or _ between them, and no dot",
			ErrBadRequest, MaxNetworkName)
	}
	return nil
}

// Network is a network that a node takes part in.
//
// See [Client.Networks].
type Network struct {
	Name    string `json:"name"`    // the network's name on this machine
	Network string `json:"network"` // the name that all members and magnet links use
	Private bool   `json:"private"`
	First   bool   `json:"first"` // the default network: its image names need no prefix
	// State is "open", "member", "waiting" (for the list of members), "refused", "removed", "expired", "left" or "broken".
	State    string    `json:"state"`
	Reason   string    `json:"reason,omitempty"`  // why this node is not a member
	Member   string    `json:"member,omitempty"`  // the name in this node's invitation
	May      string    `json:"may,omitempty"`     // this node's permission: "invite", "publish" or "read"
	Until    time.Time `json:"until,omitzero"`    // when this node's membership ends
	Founder  string    `json:"founder,omitempty"` // author id of the network's founder
	Members  int       `json:"members,omitempty"` // number of current members
	Peers    int       `json:"peers"`             // number of peers connected now
	Listens  []string  `json:"listens,omitempty"` // this node's addresses for peers
	Location string    `json:"location"`          // the network's data directory
}

// NetworkMember is somebody whom the founder invited.
//
// See [Client.Members].
type NetworkMember struct {
	Name    string    `json:"name"`
	May     string    `json:"may"`   // the member's permission: "invite", "publish" or "read"
	State   string    `json:"state"` // state of the membership: "member", "removed" or "expired"
	Until   time.Time `json:"until,omitzero"`
	Entry   uint64    `json:"entry"`         // index of the member's invitation in the founder's log
	Me      bool      `json:"me,omitempty"`  // this node has the member's invitation
	Authors []string  `json:"authors"`       // names of the member's authors, as used in image names
	Nodes   []string  `json:"nodes"`         // peer ids of the member's nodes, newest first
	Online  int       `json:"online"`        // number of the member's nodes connected to this node
	Seen    time.Time `json:"seen,omitzero"` // when a node of the member was last connected
}

// IsMemberName reports whether name is valid for a private network or one of its members.
func IsMemberName(name string) bool { return ledger.CheckMemberName(name) == nil }

// NetworkOfLink returns the private network that a magnet link names, or "" for any other input.
func NetworkOfLink(link string) string {
	if !metainfo.IsMagnet(link) {
		return ""
	}
	m, _ := metainfo.ParseMagnet(link) // parse errors are reported when the link is used
	return m.Network
}

// NetworkRequest joins a private network, or creates one if there is no invitation.
type NetworkRequest struct {
	Name       string `json:"name,omitempty"`       // the network's name on this machine; default: the name in the invitation
	Invitation string `json:"invitation,omitempty"` // any text that contains the invitation line
	Member     string `json:"member,omitempty"`     // your member name in a network that you create; default: "founder"
}

// Joined is the result of creating or joining a private network.
type Joined struct {
	Network
	Met     bool `json:"met"`               // whether an existing member has accepted this node's invitation
	Existed bool `json:"existed,omitempty"` // the node was in that network already, and uses this invitation now
}

// LeaveRequest asks to leave a private network.
type LeaveRequest struct {
	Name   string `path:"name"`
	Remove bool   `query:"remove=true,lax"` // also delete the network's images
	Force  bool   `query:"force=true,lax"`  // leave even if this node founded the network
}

// Left is a network that the node has left.
type Left struct {
	Name    string `json:"name"`
	Removed bool   `json:"removed"` // the network's images were deleted
}

// Networks manages a node's networks and their members. [Client] implements it.
type Networks interface {
	Networks(context.Context) ([]Network, error)
	AddNetwork(context.Context, NetworkRequest) (Joined, error)
	Leave(context.Context, LeaveRequest) (Left, error)
	Members(ctx context.Context, network string) ([]NetworkMember, error)
	Invite(ctx context.Context, network string, req InviteRequest) (Invited, error)
	RemoveMember(ctx context.Context, network string, req RemoveMemberRequest) (Said, error)
}

type NetworksResponseBody struct {
	Networks []Network `json:"networks"`
}

type NetworkMembersResponseBody struct {
	Members []NetworkMember `json:"members"`
}

// NetworkHeader selects the network that a request applies to. The default is the node's primary network.
const NetworkHeader = "Dockchain-Network"

// In returns a copy of c whose requests apply to the named network; "" is the primary network.
func (c *Client) In(network string) *Client {
	in := *c
	in.network = network
	return &in
}

// Networks lists the node's networks, starting with the primary one.
func (c *Client) Networks(ctx context.Context) ([]Network, error) {
	res, err := call(ctx, c, RouteNetworks, None{})
	return res.Networks, err
}

// AddNetwork joins or founds a private network.
func (c *Client) AddNetwork(ctx context.Context, req NetworkRequest) (Joined, error) {
	return call(ctx, c, RouteAddNetwork, req)
}

// Leave has the node leave a private network.
func (c *Client) Leave(ctx context.Context, req LeaveRequest) (Left, error) {
	network, err := networkInPath(req.Name)
	if err != nil {
		return Left{}, err
	}
	req.Name = network
	return call(ctx, c, RouteLeave, req)
}

// Members lists all who were invited to a private network.
func (c *Client) Members(ctx context.Context, network string) ([]NetworkMember, error) {
	network, err := networkInPath(network)
	if err != nil {
		return nil, err
	}
	res, err := call(ctx, c, RouteMembers, NameParams{network})
	return res.Members, err
}

// Invite creates an invitation to a private network that the node founded.
func (c *Client) Invite(ctx context.Context, network string, req InviteRequest) (Invited, error) {
	network, err := networkInPath(network)
	if err != nil {
		return Invited{}, err
	}
	return call(ctx, c, RouteInvite, InviteParams{network, req})
}

// RemoveMember removes a member from a private network that the node founded.
func (c *Client) RemoveMember(ctx context.Context, network string, req RemoveMemberRequest) (Said, error) {
	if err := checkPathName(req.Name); err != nil {
		return Said{}, err
	}
	network, err := networkInPath(network)
	if err != nil {
		return Said{}, err
	}
	return call(ctx, c, RouteRemoveMember, RemoveMemberParams{MemberParams{network, req.Name}, WayParams(req.Way)})
}

// networkInPath returns the normalized name of a network, or an error if a URL's path cannot hold it.
func networkInPath(name string) (string, error) {
	name = NormalizeNetworkName(name)
	if strings.Trim(name, ".") == "" || strings.Contains(name, "/") {
		return "", CheckNetworkName(name)
	}
	return name, nil
}
