package api

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Network describes a public or private network that the node takes part in, as [Client.Networks] lists it.
//
// See [members.Network] for its fields.
type Network = members.Network

// NetworkMember is somebody who was invited to a private network, as [Client.Members] lists them.
//
// See [members.Member] for its fields.
type NetworkMember = members.Member

// InviteRequest asks [Client.Invite] to let somebody into a private network. Set Name to what the members will call the
// newcomer. ReadOnly and Until limit the membership.
//
// See [members.InviteRequest] for its fields.
type InviteRequest = members.InviteRequest

// Invited is the result of [Client.Invite]. Its field Invitation is the secret text that the new member needs to join.
// The node does not store that text.
//
// See [members.Invited] for its fields.
type Invited = members.Invited

// RemoveMemberRequest asks [Client.RemoveMember] to remove a member from a private network. Set Name to the member's
// name.
//
// See [members.RemoveRequest] for its fields.
type RemoveMemberRequest = members.RemoveRequest

// Errors of private networks.
var (
	ErrNotMember      = errdefs.ErrNotMember
	ErrReadOnlyMember = errdefs.ErrReadOnlyMember
	ErrNotFounder     = errdefs.ErrNotFounder
	ErrNoMember       = errdefs.ErrNoMember
	ErrMemberExists   = errdefs.ErrMemberExists
	ErrNetworkTaken   = errdefs.ErrNetworkTaken
	ErrNoNetwork      = errdefs.ErrNoNetwork
	ErrBadInvitation  = errdefs.ErrBadInvitation
	ErrFromPrivate    = errdefs.ErrFromPrivate
)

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
	Name   string
	Remove bool // also delete the network's images
	Force  bool // leave even if this node founded the network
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
	var res NetworksResponseBody
	err := c.call(ctx, http.MethodGet, "networks", nil, &res)
	return res.Networks, err
}

// AddNetwork joins or founds a private network.
func (c *Client) AddNetwork(ctx context.Context, req NetworkRequest) (Joined, error) {
	var res Joined
	err := c.call(ctx, http.MethodPost, "networks", req, &res)
	return res, err
}

// callNetwork validates a network name and calls the route "networks/" + name + rest.
func (c *Client) callNetwork(ctx context.Context, method, name, rest string, body, res any) error {
	if name = members.NormalizeName(name); strings.Trim(name, ".") == "" || strings.Contains(name, "/") {
		return members.CheckName(name)
	}
	return c.call(ctx, method, "networks/"+url.PathEscape(name)+rest, body, res)
}

// Leave has the node leave a private network.
func (c *Client) Leave(ctx context.Context, req LeaveRequest) (Left, error) {
	q := url.Values{}
	for name, is := range map[string]bool{"remove": req.Remove, "force": req.Force} {
		if is {
			q.Set(name, "true")
		}
	}
	var res Left
	err := c.callNetwork(ctx, http.MethodDelete, req.Name, "?"+q.Encode(), nil, &res)
	return res, err
}

// Members lists all who were invited to a private network.
func (c *Client) Members(ctx context.Context, network string) ([]NetworkMember, error) {
	var res NetworkMembersResponseBody
	err := c.callNetwork(ctx, http.MethodGet, network, "/members", nil, &res)
	return res.Members, err
}

// Invite creates an invitation to a private network that the node founded.
func (c *Client) Invite(ctx context.Context, network string, req InviteRequest) (Invited, error) {
	var res Invited
	err := c.callNetwork(ctx, http.MethodPost, network, "/members", req, &res)
	return res, err
}

// RemoveMember removes a member from a private network that the node founded.
func (c *Client) RemoveMember(ctx context.Context, network string, req RemoveMemberRequest) (Said, error) {
	var res Said
	path, err := namePath(req.Name)
	if err != nil {
		return res, err
	}
	path += wayQuery(req.Way)
	err = c.callNetwork(ctx, http.MethodDelete, network, "/members/"+path, nil, &res)
	return res, err
}
