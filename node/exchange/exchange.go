// Package exchange is the stable Go API of a node's services: publish, fetch, pull, search and verify. It only
// forwards to the packages below node/internal, and gets no new features.
//
// Nothing from a peer is trusted. A release must pass the ledger's validation. A manifest or config must match its
// digest, and a layer its piece hashes and its digest. The torrents derived from an image's bytes must match the ones
// that its author signed.
package exchange

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/exchange/internal/compat"
	"github.com/dockchains/dockchain/node/services"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// Exchange forwards to the services of one node. It is safe for concurrent use.
type Exchange struct {
	Config
	current atomic.Pointer[services.Services]
	runs    trustpolicy.Journal // journal of container runs, used to score images; set by CountRuns
}

// New returns an Exchange for use without package node. It loads the list of local images, and updates the search
// index from the ledger.
func New(ctx context.Context, cfg Config, log *slog.Logger) (*Exchange, error) {
	x := &Exchange{Config: cfg}
	if err := x.build(Outside{}, log); err != nil {
		return nil, err
	}
	if x.Join != nil {
		// Join may use x, but services get their network at construction. So they are built again with its result.
		out, err := x.Join(x)
		if err != nil {
			return nil, err
		}
		x.Net, x.Swarm, x.Paused, x.Witness = out.Net, out.Swarm, out.Paused, out.Witness
		if err := x.build(out, log); err != nil {
			return nil, err
		}
	}
	if err := x.services().Restore(ctx); err != nil {
		return nil, err
	}
	return x, nil
}

func (x *Exchange) build(out Outside, log *slog.Logger) error {
	cfg, deps := x.split()
	deps.Copies, deps.SiteNetwork, deps.Runs = out.Copies, out.Around, x.runs
	if around, ok := out.Around.(interface{ IsHere(peer.ID) bool }); ok {
		deps.IsHere = around.IsHere
	}
	s, err := services.New(cfg, deps, log)
	if err == nil {
		x.current.Store(s)
	}
	return err
}

// Wrap returns the Exchange of services that package node has built. Other programs use [New].
func Wrap(h services.Handle) *Exchange {
	s := services.FromHandle(h)
	x := &Exchange{Config: mergeConfig(s.Config, s.Deps)}
	x.current.Store(s)
	s.Signer.OnKeyChange(func(key ledger.Key) { x.Me.Key = key })
	return x
}

func (x *Exchange) services() *services.Services { return x.current.Load() }

// Run runs the services until ctx ends.
func (x *Exchange) Run(ctx context.Context) error { return x.services().Run(ctx) }

// Rooms returns the node's internal services in a struct that keeps the field names of earlier versions of this API.
//
// Deprecated: The services are internal and may change. Use the methods of Exchange.
func (x *Exchange) Rooms() *compat.Rooms { return compat.NewRooms(x.services()) }
