package site

import (
	"context"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A node asks firstPicks nodes of a queue for a blob. If they cannot help, it asks the latestPicks that joined last.
const firstPicks, latestPicks = 2, 8

// A sourceQuery describes the source that a node looks for.
type sourceQuery struct {
	digest     digest.Digest
	isDocument bool // the blob is a manifest or index
	offset     int64
	states     []string // acceptable states of the blob, such as BlobComplete
	permit     *Permit  // nil for public blobs
}

// pickSource returns a node from tracker's queue that satisfies q.
func (s *Site) pickSource(ctx context.Context, tracker peer.ID, queue []queueEntry, q sourceQuery) (seekResult, bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, batch := range s.sourceBatches(queue) {
		answers := make(chan seekResult, len(batch))
		for _, e := range batch {
			go func() { answers <- seekResult{e.Peer, s.queryRelay(ctx, tracker, e, q)} }()
		}
		for range batch {
			if a := <-answers; slices.Contains(q.states, a.State) {
				return a, true
			}
		}
	}
	return seekResult{}, false
}

// sourceBatches returns the entries to ask first, and those to ask next. Connected nodes come first. Each node ranks
// them by its own ID: that spreads uploads, and the layers of an image share permits and connections.
func (s *Site) sourceBatches(queue []queueEntry) [2][]queueEntry {
	var all []peer.ID
	for _, e := range queue {
		all = append(all, e.Peer)
	}
	peers.Rank(string(s.deps.Net.ID()), all)
	picks := slices.DeleteFunc(slices.Clone(all), func(p peer.ID) bool { return !s.IsNeighbour(p) })
	if picks = picks[:min(len(picks), firstPicks)]; len(picks) == 0 {
		picks = all[:min(len(all), 1)]
	}
	var first, next []queueEntry
	for _, e := range slices.Backward(queue) {
		if slices.Contains(picks, e.Peer) {
			first = append(first, e)
		} else if len(next) < latestPicks {
			next = append(next, e)
		}
	}
	return [2][]queueEntry{first, next}
}

// queryRelay asks the node of e, which tracker named, for the state of a blob.
func (s *Site) queryRelay(ctx context.Context, tracker peer.ID, e queueEntry, q sourceQuery) seekResponse {
	if err := s.connect(ctx, referral{peer: e.Peer, via: tracker}); err != nil {
		return seekResponse{State: blobAbsent}
	}
	question := peers.Encode(relayRequest{Digest: q.digest, Offset: q.offset, Ticket: e.Ticket})
	return s.queryState(ctx, e.Peer, q.permit, peers.OpRelay, question)
}

// handleRelay responds to a neighbour that found this node in a queue. Unlike [Site.HandleSeek], it takes no part in
// elections, and offers blobs that are arriving from other neighbours.
func (s *Site) handleRelay(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := peers.DecodeMessage[relayRequest](req)
	if err != nil {
		return nil, err
	}
	return peers.Encode(s.blobState(from, q.Digest, func(w *Want) seekResponse {
		return seekResponse{State: w.relayState(q)}
	})), nil
}
