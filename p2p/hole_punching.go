package p2p

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
	ma "github.com/multiformats/go-multiaddr"
)

// newPunchingHost returns a host that punches holes from its first connection on. libp2p starts that service only when
// it sees a public address, and checks every five seconds. A connection that is relayed before then stays relayed. So
// the host has a placeholder address until the service runs. Listening replaces it before any peer connects.
func newPunchingHost(policy *addrPolicy, opts []libp2p.Option) (host.Host, error) {
	var started atomic.Bool
	defer started.Store(true)
	h, err := libp2p.New(append(opts, libp2p.AddrsFactory(func(all []ma.Multiaddr) []ma.Multiaddr {
		if !started.Load() {
			return []ma.Multiaddr{ma.StringCast("/dns/placeholder.example/p2p-circuit")}
		}
		return policy.announced(all)
	}))...)
	if err != nil {
		return nil, err
	}
	updates, err := h.EventBus().Subscribe(new(event.EvtLocalProtocolsUpdated))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("subscribing to events: %w", err), h.Close())
	}
	defer updates.Close()
	for !slices.Contains(h.Mux().Protocols(), holepunch.Protocol) {
		select {
		case <-updates.Out():
		case <-time.After(punchTimeout): // the service then starts with the first real address
			return h, nil
		}
	}
	return h, nil
}
