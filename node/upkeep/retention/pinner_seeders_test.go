package retention

import (
	"context"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// The rules tested here are in storage.md, "Copies on other nodes".

// A peerRole is how a peer of a fakeSwarm responds.
type peerRole int

const (
	holds   peerRole = iota // has the image
	lends                   // takes the image when asked
	refuses                 // lends no space
	garbles                 // sends a malformed response when asked to take the image
)

// A fakeSwarm is the network, the swarm and the seeder of a node with one image.
type fakeSwarm struct {
	fakeNet
	fakeSeeder
	roles []peerRole

	checks, announcements int
	kept                  bool // the swarm announces the image more often
	penalties             int
}

// joinSwarm connects the node to one peer for each role.
func (n *testNode) joinSwarm(roles ...peerRole) *fakeSwarm {
	s := &fakeSwarm{fakeSeeder: fakeSeeder{n: n}, roles: roles}
	deps := &n.pinner.deps
	deps.Net, deps.Peers, deps.Seeder, deps.Swarm = s, s, s, keepRecorder{kept: &s.kept}
	deps.Reputation = reputation.New(reputation.Config{})
	return s
}

func (s *fakeSwarm) Connected() (ids []peer.ID) {
	for i := range s.roles {
		ids = append(ids, peer.ID([]byte{0, 1, byte(i)})) // an identity multihash
	}
	return ids
}

func (s *fakeSwarm) FindProviders(ctx context.Context, key []byte, limit int) <-chan peer.AddrInfo {
	s.checks++
	return s.fakeNet.FindProviders(ctx, key, limit)
}

func (s *fakeSwarm) Request(_ context.Context, to peer.ID, op string, _ []byte) ([]byte, error) {
	switch role := &s.roles[slices.Index(s.Connected(), to)]; {
	case *role == holds:
		return peers.Encode(keepResponse{}), nil
	case *role == lends && op == peers.OpKeep:
		*role = holds
		return peers.Encode(keepResponse{New: true}), nil
	case *role == garbles && op == peers.OpKeep:
		return []byte("not JSON"), nil
	}
	return nil, api.ErrNotFound
}

func (s *fakeSwarm) Penalize(peer.ID, reputation.Event) { s.penalties++ }

func (s *fakeSwarm) Announce(context.Context, metainfo.Infohash, image.TorrentMap, *ledger.Proved) {
	s.announcements++
}

type keepRecorder struct {
	seed.Swarm
	kept *bool
}

func (r keepRecorder) Keep(_ metainfo.Infohash, keep bool) { *r.kept = keep }

// If fewer than --keep-seeders nodes hold a pinned image, the node "asks nodes that lend space to hold it too".
func TestKeepSeedersAsksLenders(t *testing.T) {
	t.Parallel()
	type roles = []peerRole
	onePlatform := func(n *testNode, img *fakeImage) {
		n.pin(api.PinRequest{Target: img.name, Platform: "linux/s390x"})
		n.inventory.Remove(img.infohash) // the fake fetcher stores all platforms
	}
	for name, tt := range map[string]struct {
		keepSeeders   int
		is            condition
		before, after roles
		penalties     int
	}{
		"off":                {0, pinned, roles{lends}, roles{lends}, 0},
		"own release":        {2, own, roles{lends}, roles{holds}, 0},
		"pattern":            {2, followedAll, roles{lends}, roles{holds}, 0},
		"not pinned":         {3, plain, roles{lends}, roles{lends}, 0},
		"one platform":       {3, onePlatform, roles{lends}, roles{lends}, 0},
		"enough holders":     {3, pinned, roles{lends, holds, holds}, roles{lends, holds, holds}, 0},
		"one missing":        {3, pinned, roles{holds, lends, lends}, roles{holds, holds, lends}, 0},
		"two missing":        {3, pinned, roles{lends, lends, lends}, roles{holds, holds, lends}, 0},
		"refusal":            {2, pinned, roles{refuses, lends}, roles{refuses, holds}, 0},
		"malformed response": {2, pinned, roles{garbles, lends}, roles{garbles, holds}, 1},
	} {
		runNode(t, name, StorageConfig{KeepSeeders: tt.keepSeeders}, func(t *testing.T, n *testNode) {
			s := n.joinSwarm(tt.before...)
			tt.is(n, n.add("alice/app:1"))
			n.runFor(time.Hour, n.keep)
			expect(t, "roles", s.roles, tt.after)
			expect(t, "penalties", s.penalties, tt.penalties)
		})
	}
}

// The node counts the holders every ten minutes. While there are too few, "it announces the image more often".
func TestKeepSeedersSchedule(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		every                 time.Duration
		peer                  peerRole
		checks, announcements int // in 59 minutes
		kept                  bool
	}{
		"enough holders":   {0, holds, 6, 0, false},
		"--check-every":    {30 * time.Minute, holds, 2, 0, false},
		"too few holders":  {0, refuses, 30, 30, true},
		"too few at first": {0, lends, 7, 1, false},
	} {
		runNode(t, name, StorageConfig{KeepSeeders: 2, CheckEvery: tt.every}, func(t *testing.T, n *testNode) {
			s := n.joinSwarm(tt.peer)
			pinned(n, n.add("alice/app:1"))
			n.runFor(59*time.Minute, n.keep)
			expect(t, "checks", s.checks, tt.checks)
			expect(t, "announcements", s.announcements, tt.announcements)
			expect(t, "kept in the swarm", s.kept, tt.kept)
		})
	}
}

// The node "repairs its own copies if parts were lost".
func TestKeepSeedersRepairs(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		is      condition
		lost    bool
		err     error
		fetches int // in nine minutes
		stored  bool
	}{
		"intact":      {pinned, false, nil, 0, true},
		"layer lost":  {pinned, true, nil, 1, true},
		"fetch fails": {pinned, true, api.ErrOffline, 10, false},
		"not pinned":  {plain, true, nil, 0, false},
	} {
		runNode(t, name, StorageConfig{KeepSeeders: 2}, func(t *testing.T, n *testNode) {
			n.joinSwarm(holds)
			img := n.add("alice/app:1")
			tt.is(n, img)
			if tt.lost {
				n.check(os.Remove(n.blobs.Path(digest.FromBytes(img.layer))))
			}
			n.fetcher.calls, n.fetcher.err = nil, tt.err
			n.runFor(9*time.Minute, n.keep)
			expect(t, "fetches", len(n.fetcher.attempts()), tt.fetches)
			expect(t, "stored", n.hasLayer(img), tt.stored)
		})
	}
}
