package site

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// maxQueueAttempts limits the downloads that a node tries to start from the nodes in one queue.
const maxQueueAttempts = 3

// openFromLocalQueue requests the whole blob from a node of this zone that wanted it earlier. It returns nil if the
// trackers know none that delivers.
func (w *Want) openFromLocalQueue(ctx context.Context, trackers []referral) *NeighbourReader {
	return w.openFromQueues(ctx, trackers, w.site.localQueue(w.blob.Digest, !w.canRelay()), 0)
}

// openFromSiteQueue is the last step before the registry. Members of a large site do not all know each other, so
// several may win an election. It returns nil for the first of them, and the others download from that one.
func (w *Want) openFromSiteQueue(ctx context.Context, at int64) *NeighbourReader {
	if !w.site.isLarge() {
		return nil
	}
	return w.openFromQueues(ctx, w.site.siteTrackers(ctx, w.key()), queueName{Key: w.key(), Registry: true}, at)
}

func (w *Want) openFromQueues(ctx context.Context, trackers []referral, name queueName, at int64) *NeighbourReader {
	// A node ahead may have to give up on a stalled source first.
	deadline := time.Now().Add(2 * w.site.idleTimeout())
	mayFollow := w.mayFollow
	if name.Registry && at == 0 && !w.hadSource {
		// This node may have timed out on the first in the queue only because hung trackers held that one up.
		mayFollow = func(p peer.ID) bool { return w.site.isInScope(p, AllNeighbours) }
	}
	tried := map[peer.ID]bool{w.site.deps.Net.ID(): true}
	for tracker, ahead := range w.site.joinQueues(ctx, trackers, trackRequest{name, w.ticket}) {
		for range maxQueueAttempts {
			ahead = slices.DeleteFunc(ahead, func(e queueEntry) bool { return tried[e.Peer] || !mayFollow(e.Peer) })
			source, ok := w.site.pickSource(ctx, tracker, ahead, w.sourceQuery(at))
			if !ok {
				break
			}
			if part := w.follow(ctx, source, at); part != nil {
				return part
			}
			if !time.Now().Before(deadline) {
				return nil
			}
			tried[source.peer] = source.State != blobSeeking
		}
	}
	return nil
}

func (w *Want) sourceQuery(at int64) sourceQuery {
	q := sourceQuery{digest: w.blob.Digest, offset: at, states: []string{BlobDownloading, blobSeeking}, permit: w.permit}
	if w.slowHolders.Load() < maxSlowHolders {
		q.states = append(q.states, BlobComplete)
	}
	return q
}

// mayFollow reports whether this node may ask p, which a tracker named, for the blob.
func (w *Want) mayFollow(p peer.ID) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.failedPeers[p] && w.site.isInScope(p, w.scope)
}

// follow requests the blob from a node in a queue. A node that has no source yet is not blamed for a timeout.
func (w *Want) follow(ctx context.Context, source seekResult, at int64) *NeighbourReader {
	var got openResult
	if source.State == BlobDownloading && w.canRelay() && !w.site.isLarge() {
		// A relay may be a slow machine, so let it redirect to its own source. In a large site, that would need a dial.
		got = w.tryPeers(ctx, []peer.ID{source.peer}, at, false)
	}
	if got.part == nil && got.stalled == "" {
		got = w.tryPeers(ctx, []peer.ID{source.peer}, at, true)
	}
	switch {
	case got.part != nil:
		got.part.isComplete = source.State == BlobComplete && got.part.Peer == source.peer
	case got.stalled != "" && source.State != blobSeeking:
		w.markStalled(got.stalled)
	}
	return got.part
}

// relayState returns the state to report to a node that found this one in a queue. It prevents cycles. The asker may
// wait only for the search that is ahead of its own. If it resumes, a relay must have more bytes than it: otherwise
// they might come from the asker.
func (w *Want) relayState(q relayRequest) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.ticket != 0 && w.ticket == q.Ticket:
		return blobSeeking
	case w.ticket != 0:
		return blobAbsent
	case w.state == BlobDownloading, w.from != "" && w.isAheadOf(q.Offset):
		return BlobDownloading
	}
	return blobAbsent
}

// isAheadOf reports whether a node with offset bytes of the blob has none, or fewer than this node.
func (w *Want) isAheadOf(offset int64) bool {
	if offset == 0 || !w.canRelay() {
		return offset == 0
	}
	if w.memory != nil {
		return offset < w.memory.Length()
	}
	written, _, _ := w.partial.Written()
	return offset < written
}
