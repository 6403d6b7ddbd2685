package mirror

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
)

// SiteNetwork is what the network tells of neighbours.
type SiteNetwork interface {
	// IsNear reports whether a connected peer is on this machine or its local network.
	IsNear(p peer.ID) bool
	// IsNamed reports whether the user of this node named the peer to join by.
	IsNamed(p peer.ID) bool
	// Favour keeps the connections to a peer before those to others.
	Favour(p peer.ID)
	// Card tells how a peer can be reached, as it signed it, and Meet has that remembered
	// for some minutes.
	Card(p peer.ID) []byte
	Meet(p peer.ID, card []byte) error
	// OpenStream opens a stream, which Give takes at the other end.
	OpenStream(ctx context.Context, p peer.ID) (net.Conn, error)
}

// sameHostChecker is what an Around also tells where it knows which peers run on this machine.
type sameHostChecker interface{ IsHere(p peer.ID) bool }

// SiteDeps are the dependencies of [Site].
type SiteDeps struct {
	Store       *store.Store
	Blobs       *blobs.Store
	Ledger      *ledger.Ledger
	Net         peers.Network // nil offline
	SiteNetwork SiteNetwork   // nil offline
	Pause       peers.Pause
	Transfers   *transfers.Transfers
	Seeder      *images.Seeder
	Grants      *Grants
	// LocalStatus describes this node to other members. It may be nil.
	LocalStatus func(context.Context) MemberStatus
}

// A Site exchanges blobs with neighbours: nodes on the local network, and members that share the site secret.
type Site struct {
	deps SiteDeps
	cfg  Config
	log  *slog.Logger

	shared  sharedBlobs
	private privateBlobs
	health  *peerHealth
	members *memberSet

	mu      sync.Mutex
	wants   map[digest.Digest]*Want
	uploads map[digest.Digest]map[peer.ID]int // who takes what from here, by streams
}

// NewSite returns a Site. It reads the site secret, but contacts no peer.
func NewSite(cfg Config, deps SiteDeps, log *slog.Logger) (_ *Site, err error) {
	s := &Site{
		deps:    deps,
		cfg:     cfg.normalized(),
		log:     log,
		health:  newPeerHealth(),
		wants:   map[digest.Digest]*Want{},
		uploads: map[digest.Digest]map[peer.ID]int{},
	}
	s.members, err = newMemberSet(s.cfg, deps.Ledger.Network())
	return s, err
}

// isEnabled reports whether this node has to do with neighbours now.
func (s *Site) isEnabled() bool {
	return !s.cfg.Off && s.deps.SiteNetwork != nil && s.deps.Net != nil && !s.deps.Pause.Active()
}

// IsNeighbour reports whether a connected peer is one.
func (s *Site) IsNeighbour(p peer.ID) bool {
	return s.isEnabled() && (s.deps.SiteNetwork.IsNear(p) || s.IsMember(p))
}

// isOnIntranet reports whether a neighbour can be expected to reach the registries in private networks that
// this node reaches: who is merely on the same local network may be a guest in it.
func (s *Site) isOnIntranet(p peer.ID) bool {
	local, ok := s.deps.SiteNetwork.(sameHostChecker)
	return s.IsMember(p) || ok && local.IsHere(p)
}

// neighbours are those who can be asked now.
func (s *Site) neighbours() (out []peer.ID) {
	if !s.isEnabled() {
		return nil
	}
	now := time.Now()
	for _, p := range s.deps.Net.Connected() {
		if len(out) < maxNeighboursQueried && !s.health.isSkipped(p, now) && s.IsNeighbour(p) {
			out = append(out, p)
		}
	}
	return out
}

// HasNeighbours reports whether anybody can be asked now.
func (s *Site) HasNeighbours() bool { return len(s.neighbours()) > 0 }

// maxNeighboursQueried bounds the neighbours asked for one blob.
const maxNeighboursQueried = 128
