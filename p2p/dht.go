package p2p

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ipfs/go-cid"
	dht "github.com/libp2p/go-libp2p-kad-dht"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/routing"
	"github.com/multiformats/go-multihash"
)

func (h *Host) newDHT(prefix protocol.ID) (*dht.IpfsDHT, error) {
	return dht.New(lengthGuardHost{h.base},
		dht.ProtocolPrefix(prefix),
		dht.Mode(dhtMode(h.cfg)),
		dht.RoutingTableRefreshPeriod(24*time.Hour), // see refreshTable
		dht.Validator(h.records),
		dht.AddressFilter(h.policy.filterRemote),
		dht.ValueDatastore(newBoundedStore(maxValueEntries, maxValueBytes, writerOf)),
		dht.ProviderDatastore(newProviderStore(maxProviderRecords)),
	)
}

func dhtMode(cfg Config) dht.ModeOpt {
	switch {
	case cfg.DHT == ModeClient:
		return dht.ModeClient
	case cfg.DHT == ModeServer, OnlyLoopback(cfg.Listen):
		return dht.ModeServer
	default:
		return dht.ModeAutoServer // becomes a client if peers find the node unreachable
	}
}

// providerKey is the CIDv1 under which providers of a key are kept.
func providerKey(key []byte) (cid.Cid, error) {
	sum, err := multihash.Sum(key, multihash.SHA2_256, -1)
	if err != nil {
		return cid.Undef, fmt.Errorf("hashing key: %w", err)
	}
	return cid.NewCidV1(cid.Raw, sum), nil
}

// FindProviders looks up to max providers of a key, without this node itself;
// max 0 means all. The channel is closed when the lookup or the context ends;
// a caller that stops reading must cancel the context. The addresses found are
// remembered, so that Request and DialStream can use the id alone.
func (h *Host) FindProviders(ctx context.Context, key []byte, max int) <-chan peer.AddrInfo {
	out := make(chan peer.AddrInfo)
	go func() {
		defer close(out)
		c, err := providerKey(key)
		if err == nil {
			err = h.awaitTable(ctx)
		}
		if err != nil {
			h.log.Debug("providers not looked up", "err", err)
			return
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		ask := max
		if max > 0 {
			ask = max + 1 // the results may include this node
		}
		found := 0
		for info := range h.dht.FindProvidersAsync(ctx, c, ask) {
			if info.ID == h.ID() || h.bans.has(info.ID) {
				continue
			}
			h.holders.add(key, info)
			select {
			case out <- info:
			case <-ctx.Done():
				return
			}
			if found++; found == max {
				return
			}
		}
	}()
	return out
}

// GetValue looks up a record in the DHT. Of the first valid values that arrive, it returns the one that the validator
// prefers. It returns ErrNotFound if there is none, and ErrNoPeers if there is no peer to ask.
func (h *Host) GetValue(ctx context.Context, key string) ([]byte, error) {
	if err := checkRecord(key, nil); err != nil {
		return nil, fmt.Errorf("looking up record: %w", err)
	}
	noPeers := h.awaitTable(ctx)
	value, err := h.dht.GetValue(ctx, key, dht.Quorum(1)) // the record may be stored locally
	switch {
	case err == nil:
		return value, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("looking up record: %w", ctx.Err())
	case noPeers != nil:
		return nil, fmt.Errorf("looking up record: %w", noPeers)
	case errors.Is(err, routing.ErrNotFound):
		return nil, fmt.Errorf("looking up record: %w", ErrNotFound)
	default:
		return nil, fmt.Errorf("looking up record: %w", oneLine(err))
	}
}

// awaitTable waits briefly until the DHT routing table has at least one peer, so that lookups right after startup do
// not fail.
func (h *Host) awaitTable(ctx context.Context) error {
	if h.dht.RoutingTable().Size() > 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, h.cfg.JoinWait)
	defer cancel()
	tick := time.NewTicker(10 * time.Millisecond) // the routing table has no change notification
	defer tick.Stop()
	for h.dht.RoutingTable().Size() == 0 {
		select {
		case <-ctx.Done():
			return ErrNoPeers
		case <-tick.C:
		}
	}
	return nil
}

// A peerRouter looks up a peer's addresses in the DHT. Unlike the DHT's FindPeer, it returns them even if the DHT
// could not connect to the peer, which happens right after a disconnect.
type peerRouter struct{ h *Host }

func (f peerRouter) FindPeer(ctx context.Context, id peer.ID) (peer.AddrInfo, error) {
	var err error
	for range 2 { // the first peer queried may also have just disconnected
		if len(f.h.base.Network().Peers()) > 0 { // a connected peer will soon enter the routing table
			if err := f.h.awaitTable(ctx); err != nil {
				return peer.AddrInfo{}, err
			}
		}
		var info peer.AddrInfo
		if info, err = f.h.dht.FindPeer(ctx, id); err == nil {
			return info, nil
		}
		if addrs := f.h.base.Peerstore().Addrs(id); len(addrs) > 0 && ctx.Err() == nil {
			return peer.AddrInfo{ID: id, Addrs: addrs}, nil
		}
		// Also retry if the routing table just lost its only peer.
		if ctx.Err() != nil || (!errors.Is(err, routing.ErrNotFound) && f.h.dht.RoutingTable().Size() > 0) {
			break
		}
	}
	return peer.AddrInfo{}, err
}

// Refresh fills the DHT routing table by looking up keys both near to and far from this node's ID, and waits for the
// result. The same refresh runs automatically when the first peers connect, and every few hours.
func (h *Host) Refresh(ctx context.Context) error {
	if err := h.awaitTable(ctx); err != nil {
		return fmt.Errorf("refreshing routing table: %w", err)
	}
	select {
	case err := <-h.dht.ForceRefresh():
		if err != nil {
			return fmt.Errorf("refreshing routing table: %w", oneLine(err))
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("refreshing routing table: %w", ctx.Err())
	}
}
