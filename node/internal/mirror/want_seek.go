package mirror

import (
	"context"
	"errors"
	"math/rand/v2"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/peers"
)

const (
	// maxNeighbourFailures is how many neighbours in a row may give nothing before the registry is asked
	// whatever the others say.
	maxNeighbourFailures = 2
	// maxRounds bounds how often all are asked for one part of a blob.
	maxRounds = 8
)

// OpenFromNeighbour finds a neighbour who gives the blob from a byte on. Nil says that it is for this node
// to ask the registry, and that neighbours who want the blob too are told so.
func (w *Want) OpenFromNeighbour(ctx context.Context, at int64) *NeighbourReader {
	for range maxRounds {
		w.beginSeek(at)
		if len(w.candidates()) == 0 || w.failures >= maxNeighbourFailures || ctx.Err() != nil || !w.visibility.mayQueryBlob(ctx, blobAccess{w.blob, w.partial == nil, w.upstreamDown}) {
			break
		}
		around := w.candidates()
		from := w.seek(ctx, around, at)
		if len(from) == 0 {
			first := w.claimDownload()
			if first == "" {
				return nil
			}
			from = []peer.ID{first}
		}
		if part := w.openFirst(ctx, from, at); part != nil {
			return part
		}
	}
	w.update(func() { w.state = blobDownloading })
	return nil
}

// seekResult is what a neighbour answered.
type seekResult struct {
	peer peer.ID
	seekResponse
}

// seek asks all neighbours at once, and gives those to take the blob from, the best first.
func (w *Want) seek(ctx context.Context, around []peer.ID, at int64) []peer.ID {
	ctx, cancel := context.WithTimeout(ctx, w.site.cfg.AnswerWithin)
	defer cancel()
	question := peers.Encode(seekRequest{Digest: w.blob.Digest, Offset: at})
	answers := make(chan seekResult, len(around))
	for _, p := range around {
		go func() { answers <- seekResult{p, w.site.querySeek(ctx, p, question)} }()
	}
	var coming []peer.ID
	for range around {
		a := <-answers
		switch a.State {
		case blobComplete:
			return []peer.ID{a.peer}
		case blobDownloading:
			coming = append(coming, a.peer)
		case blobSeeking:
			w.onPeerSeek(a.peer, a.Offset)
		}
	}
	rand.Shuffle(len(coming), func(i, j int) { coming[i], coming[j] = coming[j], coming[i] })
	return coming
}

// querySeek asks one neighbour. Who does not answer in time is not asked for a while.
func (s *Site) querySeek(ctx context.Context, p peer.ID, question []byte) seekResponse {
	b, err := s.deps.Net.Request(ctx, p, peers.OpSeek, question)
	if err == nil {
		a, err := decodeSeekResponse(b)
		if err != nil {
			s.health.skipFor(p, unsupportedCooldown)
		}
		return a
	}
	if errors.Is(err, context.DeadlineExceeded) {
		s.health.skipFor(p, neighbourCooldown)
	}
	return seekResponse{State: blobAbsent}
}

// HandleSeek tells a neighbour what is here of a blob.
func (s *Site) HandleSeek(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodeSeekRequest(req)
	if err != nil {
		return nil, err
	}
	a := seekResponse{State: blobAbsent}
	if s.IsNeighbour(from) {
		s.health.markResponsive(from)
		if _, ok := s.canServe(q.Digest, from); ok {
			a.State = blobComplete
		} else if w := s.findWant(q.Digest); w != nil && w.mayServe(ctx, from) {
			if a = w.onPeerSeek(from, q.Offset); w.isServable() {
				a = seekResponse{State: blobComplete}
			}
		}
	}
	return peers.Encode(a), nil
}
