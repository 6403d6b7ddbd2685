package site

import (
	"context"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// holderBatch is how many members are asked for a layer at once, until one has it.
const holderBatch = 8

// HoldersOf returns some members that have all of layer d of repository name. It asks this zone, the other zones, the
// trackers of a large site, and then the members in a cooldown.
func (s *Site) HoldersOf(ctx context.Context, name string, d digest.Digest, permit *Permit) []peer.ID {
	var local, remote, cooling []peer.ID
	for _, p := range peers.Rank(string(s.deps.Net.ID())+name, s.membersIn(AllNeighbours)) {
		switch {
		case !s.isInScope(p, HealthyNeighbours):
			cooling = append(cooling, p)
		case s.members.zones.isRemote(p):
			remote = append(remote, p)
		default:
			local = append(local, p)
		}
	}
	for _, members := range [][]peer.ID{local, remote} {
		if holders := s.holdersAmong(ctx, members, d, permit); len(holders) > 0 {
			return holders
		}
	}
	if s.isLarge() {
		queue := queueName{Key: trackerKey(d.String()), Registry: true}
		q := sourceQuery{digest: d, states: []string{BlobComplete}, permit: permit}
		for tracker, all := range s.joinQueues(ctx, s.siteTrackers(ctx, queue.Key), trackRequest{queueName: queue}) {
			all = slices.DeleteFunc(all, func(e queueEntry) bool { return !s.isInScope(e.Peer, AllNeighbours) })
			if source, ok := s.pickSource(ctx, tracker, all, q); ok && s.IsMember(source.peer) {
				return []peer.ID{source.peer}
			}
		}
	}
	return s.holdersAmong(ctx, cooling, d, permit)
}

// holdersAmong returns the first few of members that have blob d. All that it asks get the permit, which may be nil.
func (s *Site) holdersAmong(ctx context.Context, members []peer.ID, d digest.Digest, permit *Permit) []peer.ID {
	question := peers.Encode(seekRequest{Digest: d, Offset: probeOffset})
	for batch := range slices.Chunk(members, holderBatch) {
		holders := make([]peer.ID, len(batch))
		var wg sync.WaitGroup
		for i, member := range batch {
			wg.Go(func() {
				if s.queryState(ctx, member, permit, peers.OpSeek, question).State == BlobComplete {
					holders[i] = member
				}
			})
		}
		wg.Wait()
		if holders = slices.DeleteFunc(holders, func(p peer.ID) bool { return p == "" }); len(holders) > 0 || ctx.Err() != nil {
			return holders
		}
	}
	return nil
}
