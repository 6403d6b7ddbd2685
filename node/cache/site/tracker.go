package site

import (
	"context"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// trackersPerKey is how many trackers learn of the first node that wants a blob.
	trackersPerKey = 3
	// maxTrackersTried limits the candidates for one key, including those that fail or refuse.
	maxTrackersTried = 8
	// minTrackedPeers is the number of neighbours from which trackers are used. With fewer, asking all is faster.
	minTrackedPeers = 7
	// minLargeSite is the number of connected members from which the site may have more that this node does not know.
	// It is below targetMembers, because members leave between two rounds of discovery.
	minLargeSite = targetMembers * 3 / 4
)

// isLarge reports whether the site may have many members to which this node is not connected.
func (s *Site) isLarge() bool { return s.members.count() >= minLargeSite }

// trackerKey returns the key of a digest or tag. It is a hash, so that trackers do not learn private digests.
func trackerKey(name string) digest.Digest { return digest.FromString("dockchain tracker\n" + name) }

// localQueue returns the queue of blob d for this node's zone. Manifests and indexes ignore zones.
func (s *Site) localQueue(d digest.Digest, isDocument bool) queueName {
	name := queueName{Key: trackerKey(d.String())}
	if !isDocument {
		name.Zone = s.members.zones.local()
	}
	return name
}

// localTrackers returns the candidates for tracking key among this node and its neighbours, best first. In a site with
// a secret, only members qualify. It returns nil if there are too few to need trackers.
func (s *Site) localTrackers(key digest.Digest) []referral {
	if !s.isEnabled() {
		return nil
	}
	qualifies := s.IsNeighbour
	if s.HasSecret() {
		qualifies = s.IsMember
	}
	all := map[peer.ID]peer.ID{}
	for _, p := range s.deps.Net.Connected() {
		if qualifies(p) {
			all[p] = ""
		}
	}
	if len(all) < minTrackedPeers {
		return nil
	}
	all[s.deps.Net.ID()] = ""
	return s.bestTrackers(key, all)
}

// siteTrackers returns the candidates for tracking key in the whole site, best first. It asks the connected members for
// theirs: with 64 connections each, two hops reach 98% of 1,000 members.
func (s *Site) siteTrackers(ctx context.Context, key digest.Digest) []referral {
	all := map[peer.ID]peer.ID{s.deps.Net.ID(): ""}
	question := peers.Encode(trackersRequest{key})
	for via, b := range s.requestAll(ctx, s.membersIn(HealthyNeighbours), peers.OpTrackers, question) {
		a, _ := peers.DecodeMessage[peerList](b) // an invalid list is empty
		for _, p := range a.Peers {
			all[p] = via
		}
	}
	return s.bestTrackers(key, all)
}

// bestTrackers ranks the keys of via, which maps each peer to the member that named it, if any.
func (s *Site) bestTrackers(key digest.Digest, via map[peer.ID]peer.ID) (best []referral) {
	now := time.Now()
	for _, p := range peers.Rank(key.String(), slices.Collect(maps.Keys(via))) {
		if len(best) < maxTrackersTried && s.health.mayTrack(p, now) {
			best = append(best, referral{peer: p, via: via[p]})
		}
	}
	return best
}

// joinQueues sends q to one candidate after another, until trackersPerKey have responded. It yields each of those with
// the nodes that are ahead in its queue.
//
// Like locks, queues are always joined in the same order. So a node can wait for any node ahead of it without a
// deadlock, even if the two know different trackers.
func (s *Site) joinQueues(ctx context.Context, candidates []referral, q trackRequest) iter.Seq2[peer.ID, []queueEntry] {
	return func(yield func(peer.ID, []queueEntry) bool) {
		joined := 0
		for _, tracker := range candidates {
			ahead, err := s.joinQueue(ctx, tracker, q)
			switch {
			case ctx.Err() != nil:
				return
			case isTimeout(err):
				s.health.skipFor(tracker.peer, neighbourCooldown)
			case err != nil:
				s.health.markNoTracker(tracker.peer)
			default:
				if joined++; !yield(tracker.peer, ahead) || joined == trackersPerKey {
					return
				}
			}
		}
	}
}

func (s *Site) joinQueue(ctx context.Context, tracker referral, q trackRequest) ([]queueEntry, error) {
	if tracker.peer == s.deps.Net.ID() {
		return s.track(tracker.peer, s.HasSecret(), q), nil
	}
	if err := s.connect(ctx, tracker); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	b, err := s.deps.Net.Request(ctx, tracker.peer, peers.OpTrack, peers.Encode(q))
	if err != nil {
		return nil, err
	}
	a, err := peers.DecodeMessage[trackResponse](b)
	return a.Ahead, err
}

// track adds p to one of this node's queues, and returns the nodes ahead of it. It omits those that have disconnected,
// except in site-wide queues, whose nodes connect only to join.
func (s *Site) track(p peer.ID, isMember bool, q trackRequest) []queueEntry {
	ahead := s.queues.join(queueKey{q.queueName, isMember}, queueEntry{p, q.Ticket})
	return slices.DeleteFunc(ahead, func(e queueEntry) bool {
		return !q.Registry && e.Peer != s.deps.Net.ID() && !s.IsNeighbour(e.Peer)
	})
}

// handleTrack adds a neighbour to a queue, and responds with the nodes ahead of it.
func (s *Site) handleTrack(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := peers.DecodeMessage[trackRequest](req)
	if err != nil {
		return nil, err
	}
	if !s.IsNeighbour(from) {
		return nil, api.ErrNotFound
	}
	s.health.markResponsive(from)
	s.health.clearNoTracker(from)
	return peers.Encode(trackResponse{s.track(from, s.IsMember(from), q)}), nil
}

// handleTrackers responds to a member with this node's trackers of a key.
func (s *Site) handleTrackers(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := peers.DecodeMessage[trackersRequest](req)
	if err != nil {
		return nil, err
	}
	if !s.IsMember(from) {
		return nil, api.ErrNotFound
	}
	var a peerList
	all := s.localTrackers(q.Key)
	for _, tracker := range all[:min(len(all), trackersPerKey)] {
		a.Peers = append(a.Peers, tracker.peer)
	}
	return peers.Encode(a), nil
}
