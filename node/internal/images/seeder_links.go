package images

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// ErrMapMismatch: the torrent map does not describe the image.
var ErrMapMismatch = errors.New("its torrent map lists other blobs than the image has")

// Swarm is what the roads need of BitTorrent.
type Swarm interface {
	Seed(ctx context.Context, info []byte, files []metainfo.Source) error
	Unseed(ih metainfo.Infohash)
	Keep(ih metainfo.Infohash, keep bool)
	Fetch(ctx context.Context, job swarm.Job) (swarm.Result, error)
}

// What a link says of others who have an image. It must stay short enough to be pasted.
const (
	maxLinkNodes  = 3 // multiaddrs, this node's included
	maxLinkOthers = 2
	// findHoldersTimeout is how long a question about one image waits to hear who has it.
	findHoldersTimeout = 500 * time.Millisecond
)

// A network that remembers who has what.
type holderLister interface {
	// Holders gives an address each of up to max peers that provide a key, and asks nobody.
	Holders(key []byte, max int) []string
}

// HoldersOf are addresses of up to max other nodes that are known to have an image.
func (s *Seeder) HoldersOf(ih metainfo.Infohash, max int) []string {
	if net, ok := s.deps.Net.(holderLister); ok {
		return net.Holders(peers.InfohashKey(ih), max)
	}
	return nil
}

// FindHolders asks the network for a moment who has an image, where nobody is known to.
func (s *Seeder) FindHolders(ctx context.Context, ih metainfo.Infohash) {
	if _, here := s.Inventory.Complete(ih); here || s.deps.Net == nil || len(s.deps.Net.Connected()) == 0 || len(s.HoldersOf(ih, 1)) > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, findHoldersTimeout)
	defer cancel()
	for range s.deps.Net.FindProviders(ctx, peers.InfohashKey(ih), 1) { // the network remembers them
	}
}

// LinkTo is the link to an image that may be elsewhere: it names others who are known to
// have it. This node is named as one who finds more of them, and is not asked for the bytes
// of what it does not have.
func (s *Seeder) LinkTo(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet {
	m := metainfo.Magnet{Infohash: ih, Name: name, Size: size, Author: string(author), Trackers: s.Links.Trackers}
	if s.deps.Catalog.IsPrivate() {
		m.Network = s.deps.Ledger.Network()
	}
	if s.Links.Peers != nil {
		m.Addrs, m.Peers = s.Links.Peers()
	}
	others := s.HoldersOf(ih, maxLinkOthers)
	if _, here := s.Inventory.Complete(ih); here {
		m.WebSeeds = s.Links.WebSeeds
		m.Addrs = slices.Concat(m.Addrs, others)
		if len(m.Trackers) == 0 && len(m.Peers) > 0 { // many clients know nothing of x.pe
			m.Trackers = []string{"http://" + m.Peers[0] + swarm.AnnouncePath}
		}
	} else {
		m.Peers = nil
		m.Addrs = slices.Concat(others, m.Addrs)
	}
	m.Addrs = m.Addrs[:min(len(m.Addrs), maxLinkNodes)]
	return m
}
