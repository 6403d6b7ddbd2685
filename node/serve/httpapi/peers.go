package httpapi

import (
	"context"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

type peerService interface {
	Connect(ctx context.Context, multiaddr string) error
	Clock(context.Context) (api.ClockStatus, error)
}

// Peers adds the routes that list and dial peers, and compare clocks with them.
func (m *Mux) Peers(peers peerService, list func(context.Context) ([]api.PeerStatus, error)) {
	handleNoInput(m, api.RoutePeers, func(ctx context.Context) (api.PeersResponseBody, error) {
		all, err := list(ctx)
		return api.PeersResponseBody{Peers: orEmpty(all)}, err
	})
	handleNoResult(m, api.RouteConnect, func(ctx context.Context, req api.ConnectRequestBody) error {
		addr, err := typed.PeerAddress(req.Addr)
		if err != nil {
			if addr = typed.Word(req.Addr); !strings.HasPrefix(addr, "/") {
				return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
			}
		}
		return peers.Connect(ctx, addr)
	})
	handleNoInput(m, api.RouteClock, peers.Clock)
}
