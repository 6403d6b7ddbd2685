package site

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// newSimulatedSite returns n members, each connected to all others or to at least minLargeSite random ones.
func newSimulatedSite(t *testing.T, seed uint64, n, blobSize int) *simulation {
	v := newSimulation(t, seed, n, blobSize)
	v.sparse = true
	ids := v.ids()
	for _, id := range ids {
		members := v.all[id].site.members
		members.site, members.key = "test", siteKey{}
		for members.count() < min(n-1, minLargeSite) {
			if other := ids[v.rand(n)]; other != id {
				members.add(other)
				v.all[other].site.members.add(id)
			}
		}
	}
	return v
}

// ranked returns all nodes, the trackers of key first.
func (v *simulation) ranked(key digest.Digest) (all []*simulatedNode) {
	for _, id := range peers.Rank(key.String(), v.ids()) {
		all = append(all, v.all[id])
	}
	return all
}

func (v *simulation) blobKey() digest.Digest { return trackerKey(v.blob.Digest.String()) }

func (v *simulation) wantRequestsPerNode(most float64) {
	v.t.Helper()
	got := float64(v.requests.Load()) / float64(len(v.all))
	if v.t.Logf("%.1f requests for each node", got); got > most {
		v.t.Errorf("want at most %.1f requests", most)
	}
}

// respond replaces the handler of op with a fixed response.
func (m *simulatedNode) respond(op string, response any) {
	answer := func(context.Context, peer.ID, []byte) ([]byte, error) { return peers.Encode(response), nil }
	m.ops = slices.Insert(m.ops, 0, peers.Operation{Name: op, Answer: answer})
}

// hold gives m the blob without the trackers' knowledge, as after a restart of the whole site.
func (m *simulatedNode) hold() {
	v := m.v
	if err := m.site.deps.Blobs.Put(v.t.Context(), v.blob.Digest, v.blob.Size, bytes.NewReader(v.data)); err != nil {
		v.t.Fatal(err)
	}
	_ = m.site.deps.Transfers.Origins.Add(v.blob.Digest, publicOrigin)
	m.idle = true
}

// refuseTracking makes m neither be nor use a tracker.
func (m *simulatedNode) refuseTracking() {
	refused := []string{peers.OpTrack, peers.OpTrackers, peers.OpRelay, peers.OpCard, peers.OpSurvey}
	m.ops = slices.DeleteFunc(m.ops, func(op peers.Operation) bool { return slices.Contains(refused, op.Name) })
	for id := range m.v.all {
		m.site.health.markNoTracker(id)
	}
}

func TestRolloutCostsFewRequests(t *testing.T) {
	seeds(t, 8, func(t *testing.T, seed uint64) {
		build := []func(*testing.T, uint64, int, int) *simulation{newSimulation, newSimulatedSite}[seed/4]
		v := build(t, seed, 40, 50_000)
		v.pull(3*time.Second, startSpreads[seed%4])
		v.copies(100)
		v.wantRequestsPerNode(4.1)
		for _, m := range v.all {
			if n := m.uploaded.Load() / v.blob.Size; n > 16 {
				t.Errorf("%s uploaded %d of 39 copies", m.id, n)
			}
		}
	})
}

func TestSmallSiteUsesNoTrackers(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, 5, 1000)
		if err := v.all[v.ids()[0]].pull(); err != nil || v.requests.Load() != 4 {
			t.Errorf("pull: %v, with %d requests for 4 neighbours", err, v.requests.Load())
		}
	})
}

func TestOneCopyWhenTrackersFail(t *testing.T) {
	t.Parallel()
	soon := func(m *simulatedNode, f func()) {
		m.idle = true // or it might fail with bytes from the registry that it has not passed on
		time.AfterFunc(time.Duration(m.v.rand(40))*time.Millisecond, f)
	}
	for name, fail := range map[string]func(*simulatedNode){
		"dead":       func(m *simulatedNode) { m.kill() },
		"hung":       func(m *simulatedNode) { m.stop() },
		"dying":      func(m *simulatedNode) { soon(m, m.kill) },
		"hanging":    func(m *simulatedNode) { soon(m, m.stop) },
		"restarting": func(m *simulatedNode) { soon(m, m.site.queues.all.Clear) },
		"refusing":   (*simulatedNode).refuseTracking,
		"omitting":   func(m *simulatedNode) { m.respond(peers.OpTrack, trackResponse{}) },
		"garbage":    func(m *simulatedNode) { m.respond(peers.OpTrack, "garbage") },
		"inventing": func(m *simulatedNode) {
			m.respond(peers.OpTrack, trackResponse{[]queueEntry{{m.v.ids()[0], 1}, {m.v.ids()[1], 1}, {"\x00\x03one", 1}}})
		},
		"known to some": func(m *simulatedNode) {
			for range len(m.v.all) / 2 {
				m.v.all[m.v.ids()[m.v.rand(len(m.v.all))]].site.health.markNoTracker(m.id)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			seeds(t, 4, func(t *testing.T, seed uint64) {
				v := newSimulatedSite(t, seed, 12, 20_000)
				for _, m := range v.ranked(v.blobKey())[:min(1+seed, trackersPerKey)] {
					fail(m)
				}
				v.pull(15*time.Second, startSpreads[seed%4])
				v.copies(100)
			})
		})
	}
}

func TestHolderUnknownToTrackersIsFound(t *testing.T) {
	seeds(t, 4, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, 16, 20_000)
		v.all[v.ids()[seed]].hold()
		if !v.all[v.ids()[15]].site.Probe(t.Context(), v.blob, termsWith(nil), AllNeighbours, BlobComplete) {
			t.Error("a probe does not find the holder")
		}
		v.pull(3*time.Second, startSpreads[seed])
		v.copies(0)
		v.wantRequestsPerNode(5)
	})
}

func TestLatecomerBypassesASlowRelay(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, 8, 20_000)
		all := v.ranked(v.blobKey())
		all[0].hold()
		defer time.Sleep(time.Minute) // the senders end
		for _, m := range all[1:3] {  // neither reads
			partial := m.site.deps.Transfers.PartialBlobs.Acquire(v.blob.Digest, v.blob.Size)
			want := m.site.Want(v.blob, m.terms, partial)
			if part := want.OpenFromNeighbour(t.Context(), 0); part == nil || part.Peer != all[0].id || want.failures.Load() > 0 {
				t.Errorf("%s did not go straight to the holder", m.id)
			}
		}
	})
}

func TestLayerInContainerdIsFound(t *testing.T) {
	seeds(t, 2, func(t *testing.T, seed uint64) {
		v, root := newSimulatedSite(t, seed, 10, contentstore.MinSize), t.TempDir()
		dir := filepath.Join(root, "blobs", "sha256")
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, v.blob.Digest.Encoded()), v.data, 0o600); err != nil {
			t.Fatal(err)
		}
		holder := v.all[v.ids()[0]]
		holder.idle = true
		holder.site.deps.Layers = contentstore.NewOverlay(root, holder.site.deps.Blobs, emptyBucket{}, authortest.DiscardLogger)
		sum := digest.FromBytes(slices.Concat(v.data[:probeBytes], v.data[len(v.data)-probeBytes:]))
		for _, m := range v.all {
			m.terms.TakeSample = func(context.Context) (*Sample, error) { return &Sample{Sum: sum, Origin: publicOrigin}, nil }
		}
		v.pull(3*time.Second, startSpreads[seed])
		v.copies(0)
	})
}

type emptyBucket struct{ kv.Bucket }

func (emptyBucket) View(func(kv.Txn) error) error { return nil }

// The queues still list every node from an earlier rollout, but all have deleted the blob.
func TestStaleQueuesCauseNoCycles(t *testing.T) {
	seeds(t, 4, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, 16, 20_000)
		for _, tracker := range v.all {
			for id := range v.all {
				tracker.site.track(id, true, trackRequest{queueName{Key: v.blobKey()}, 1})
			}
		}
		v.pull(minIdleTimeout, startSpreads[seed])
		v.copies(100)
	})
}

func TestPrivateLayerNeedsAPermitInQueues(t *testing.T) {
	seeds(t, 4, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, 30, 20_000)
		permit := permitMessage{Name: "registry.example/app", Digest: v.blob.Digest, Blob: true}
		outsider := v.ranked(v.blobKey())[0] // a member without a login, and the first tracker
		for _, m := range v.all {
			origin := access.Origin{Source: access.FromRegistry, Scope: access.NodeLogin, Repository: permit.Name}
			m.terms = termsWith(&Permit{message: permit, origin: origin, checked: time.Now()})
		}
		outsider.idle = true
		go func() {
			time.Sleep(100 * time.Millisecond)
			want := outsider.site.Want(v.blob, termsWith(nil), nil)
			defer want.End()
			if part := want.OpenFromNeighbour(t.Context(), 0); part != nil {
				t.Errorf("%s sends the layer without a permit", part.Peer)
			}
		}()
		v.pull(3*time.Second, startSpreads[seed])
		v.copies(100)
		v.wantRequestsPerNode(10)
	})
}

func TestLargeSiteGetsOneCopy(t *testing.T) {
	t.Parallel()
	onceFetching := func(v *simulation, fail func(*simulatedNode)) {
		v.onRead = func(m *simulatedNode) {
			if v.asked == 1 && v.copied > len(v.data)/2 {
				fail(m)
			}
		}
	}
	eachTracker := func(v *simulation, fail func(*simulatedNode)) {
		for _, m := range v.ranked(v.blobKey())[:trackersPerKey] {
			fail(m)
		}
	}
	kill, stop := func(m *simulatedNode) { m.kill() }, func(m *simulatedNode) { m.stop() }
	for name, tc := range map[string]struct {
		prepare   func(*simulation)
		downloads int // from the registry, including resumed ones
	}{
		"healthy":       {func(*simulation) {}, 1},
		"dead trackers": {func(v *simulation) { eachTracker(v, kill) }, 1},
		"hung trackers": {func(v *simulation) { eachTracker(v, stop) }, 1},
		"dead fetcher":  {func(v *simulation) { onceFetching(v, kill) }, 2},
		"hung fetcher":  {func(v *simulation) { onceFetching(v, stop) }, 2},
		"zones":         {func(v *simulation) { v.spreadOverZones(v.ids(), 3) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			seeds(t, 1, func(t *testing.T, seed uint64) {
				v := newSimulatedSite(t, seed, 160, 70_000)
				v.readDelay = 400 * time.Millisecond
				tc.prepare(v)
				v.pull(20*time.Second, 50*time.Millisecond)
				v.wantRequestsPerNode(20)
				if v.asked != tc.downloads {
					t.Errorf("%d downloads from the registry, want %d", v.asked, tc.downloads)
				}
			})
		})
	}
}

func TestSiteQueueRetriesAFetcherThatTimedOut(t *testing.T) {
	seeds(t, 1, func(t *testing.T, seed uint64) {
		v := newSimulatedSite(t, seed, minLargeSite+1, 70_000)
		v.readDelay = 400 * time.Millisecond
		all := v.ranked(v.blobKey())
		first, second := all[len(all)-1], all[len(all)-2]
		for _, m := range all {
			m.idle = m != first
		}
		go func() {
			time.Sleep(v.readDelay)
			want := second.site.Want(v.blob, second.terms, nil)
			defer want.End()
			second.site.health.skipFor(first.id, neighbourCooldown)
			want.markFailed([]peer.ID{first.id})
			if part := want.OpenFromNeighbour(t.Context(), 0); part == nil {
				t.Error("a second node turns to the registry")
			} else {
				_ = part.Close()
			}
		}()
		v.pull(20*time.Second, 1)
	})
}
