package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Networks manages a node's networks and their members. [api.Client] implements it.
type Networks interface {
	api.Networks
	api.Locator
	// MissingImages finds the images that could be lost if a member leaves a private network.
	MissingImages(ctx context.Context, network, member string) ([]api.MissingImage, error)
}

// Networks adds the routes for networks and their members.
func (m *Mux) Networks(networks Networks) {
	handleNoInput(m, api.RouteNetworks, func(ctx context.Context) (api.NetworksResponseBody, error) {
		all, err := networks.Networks(ctx)
		return api.NetworksResponseBody{Networks: all}, err
	})
	handle(m, api.RouteLocate, networks.Locate)
	handle(m, api.RouteAddNetwork, networks.AddNetwork)
	handle(m, api.RouteLeave, networks.Leave)
	handle(m, api.RouteMembers, func(ctx context.Context, p api.NameParams) (api.NetworkMembersResponseBody, error) {
		all, err := networks.Members(ctx, p.Name)
		return api.NetworkMembersResponseBody{Members: orEmpty(all)}, err
	})
	handle(m, api.RouteInvite, func(ctx context.Context, p api.InviteParams) (api.Invited, error) {
		return networks.Invite(ctx, p.Network, p.Body)
	})
	handle(m, api.RouteMissingImages,
		func(ctx context.Context, p api.MemberParams) (api.MissingImagesResponseBody, error) {
			all, err := networks.MissingImages(ctx, p.Network, p.Member)
			return api.MissingImagesResponseBody{Images: orEmpty(all)}, err
		})
	handle(m, api.RouteRemoveMember, func(ctx context.Context, p api.RemoveMemberParams) (api.Said, error) {
		return networks.RemoveMember(ctx, p.Network, api.RemoveMemberRequest{Name: p.Member, Way: api.Way(p.WayParams)})
	})
}
