package site

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// probeOffset is sent as seekRequest.Offset to say that the sender only wants to know whether the peer has a blob, and
// is not about to download it.
const probeOffset = -1

// Probe reports whether a neighbour in scope would send blob on these terms, and has it in one of the given states.
func (s *Site) Probe(ctx context.Context, blob image.Descriptor, t Terms, scope Scope, states ...string) bool {
	permit, ok := t.Authorize(ctx, false, scope)
	return ok && s.hasSource(ctx, sourceQuery{digest: blob.Digest, isDocument: pulled.IsDocument(blob), states: states, permit: permit}, scope)
}

// hasSource reports whether a neighbour satisfies q. Callers use HealthyNeighbours while they can still turn to the
// registry, so the trackers' answer is then final.
func (s *Site) hasSource(ctx context.Context, q sourceQuery, scope Scope) bool {
	name := s.localQueue(q.digest, q.isDocument)
	trackers := s.localTrackers(name.Key)
	for tracker, queue := range s.joinQueues(ctx, trackers, trackRequest{queueName: name}) {
		queue = slices.DeleteFunc(queue, func(e queueEntry) bool { return !s.isInScope(e.Peer, scope) })
		if _, ok := s.pickSource(ctx, tracker, queue, q); ok {
			return true
		}
	}
	return (len(trackers) == 0 || scope == AllNeighbours) && s.probeAll(ctx, q, scope)
}

// probeAll reports whether a neighbour in scope satisfies q.
func (s *Site) probeAll(ctx context.Context, q sourceQuery, scope Scope) bool {
	neighbours, timeout := s.neighbours(scope), s.answerTimeout(scope)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	question := peers.Encode(seekRequest{Digest: q.digest, Offset: probeOffset})
	answers := make(chan string, len(neighbours))
	for _, p := range neighbours {
		go func() { answers <- s.queryStateWithin(ctx, timeout, p, q.permit, peers.OpSeek, question).State }()
	}
	for range neighbours {
		if slices.Contains(q.states, <-answers) {
			return true
		}
	}
	return false
}
