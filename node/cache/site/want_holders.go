package site

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// maxHolderProbes limits the neighbours that one search for more holders asks.
const maxHolderProbes = 16

// openWithoutElection is like [Want.OpenFromNeighbour], but this node neither offers to use the registry for others
// nor stops doing so. If onlyHolders is set, it ignores neighbours that are downloading from the registry.
func (w *Want) openWithoutElection(ctx context.Context, at int64, onlyHolders bool) *NeighbourReader {
	for range maxRounds {
		if onlyHolders {
			w.failures.Store(0)
		}
		if !w.authorize(ctx) {
			break
		}
		from, isComplete := w.seek(ctx, w.candidates(), probeOffset)
		if onlyHolders && !isComplete && len(from) > 0 {
			w.markFailed(from) // another zone may have a holder
			continue
		}
		if len(from) == 0 {
			if from, isComplete = w.sampledHolders(ctx), true; len(from) == 0 {
				break
			}
		}
		if part := w.openFirst(ctx, from, at); part != nil {
			part.isComplete = isComplete && part.Peer == from[0]
			w.SetVia(cmp.Or(part.via, part.Peer))
			return part
		}
	}
	return nil
}

// moreHolders returns neighbours other than first that have the whole blob. It looks in other zones only if first is in
// one. It runs beside transfers, so it does not change w.
func (w *Want) moreHolders(ctx context.Context, first peer.ID) (holders []peer.ID) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	asked := w.likelyHolders(ctx, first)
	question, permit := peers.Encode(seekRequest{Digest: w.blob.Digest, Offset: probeOffset}), w.permit
	answers := make(chan seekResult, len(asked))
	for _, p := range asked {
		go func() { answers <- seekResult{p, w.site.queryState(ctx, p, permit, peers.OpSeek, question)} }()
	}
	began := time.Now()
	var late <-chan time.Time // a silent neighbour must not hold up those that have answered
	for range asked {
		select {
		case a := <-answers:
			if a.State == BlobComplete || w.sampling.sampleFor(a.peer) != nil {
				holders, late = append(holders, a.peer), time.After(max(time.Since(began), w.site.cfg.AnswerWithin/10))
			}
		case <-late:
			return holders
		}
	}
	return holders
}

// likelyHolders returns the neighbours that moreHolders asks. Those that a tracker has seen come first.
func (w *Want) likelyHolders(ctx context.Context, first peer.ID) []peer.ID {
	all := slices.DeleteFunc(w.candidates(), func(p peer.ID) bool {
		return p == first || (w.isRemote(p) && !w.isRemote(first))
	})
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	if len(all) <= maxHolderProbes {
		return all
	}
	rank, name := map[peer.ID]int{}, w.site.localQueue(w.blob.Digest, false)
	for _, queue := range w.site.joinQueues(ctx, w.site.localTrackers(name.Key), trackRequest{queueName: name}) {
		for _, e := range queue {
			rank[e.Peer] = -1
		}
		break
	}
	slices.SortStableFunc(all, func(a, b peer.ID) int { return cmp.Compare(rank[a], rank[b]) })
	return all[:maxHolderProbes]
}
