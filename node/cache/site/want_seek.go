package site

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// maxNeighbourFailures is how many neighbours in a row may stall before the download falls back to the registry.
	maxNeighbourFailures = 2
	// maxSlowHolders is how many nearby nodes with the whole blob may prove slower than the registry before a download
	// stops trying such nodes.
	maxSlowHolders = 2
	// maxRounds limits how many times one call of OpenFromNeighbour asks all nearby nodes for a blob.
	maxRounds = 8
	// electionPollDelay is the first pause before asking again whether a node in another zone has begun its download.
	electionPollDelay = 10 * time.Millisecond
)

// OpenFromNeighbour returns a reader for the blob from offset at. If it returns nil, the caller must download from the
// registry, and neighbours that want the blob are told that this node is doing so.
func (w *Want) OpenFromNeighbour(ctx context.Context, at int64) *NeighbourReader {
	w.update(func() { w.ticket = 1 + rand.N[ticket](math.MaxUint32) })
	defer w.update(func() { w.ticket = 0 })
	if at == 0 {
		w.SetVia("")
	}
	part := w.elect(ctx, at)
	if part != nil {
		w.hadSource = true
		w.setSource(part.Peer, part.via)
	}
	return part
}

// elect asks trackers and neighbours until one sends the blob, or this node is chosen to use the registry.
func (w *Want) elect(ctx context.Context, at int64) *NeighbourReader {
	for range maxRounds {
		trackers := w.beginRound(at)
		if !w.authorize(ctx) {
			break
		}
		w.hasSearched = true
		if len(trackers) > 0 {
			if part := w.openFromLocalQueue(ctx, trackers); part != nil {
				return part
			}
			w.beginSeek(at)
		}
		from, isComplete := w.chooseSources(ctx, at)
		if len(from) == 0 {
			return w.openFromSiteQueue(ctx, at)
		}
		if part := w.openFirst(ctx, from, at); part != nil {
			part.isComplete = isComplete && part.Peer == from[0]
			return part
		}
	}
	w.update(func() { w.state, w.queued = BlobDownloading, false })
	return nil
}

// beginRound marks this node as looking for a source, and returns the trackers to try before it asks all neighbours.
// Only a new download uses them: later, the nodes in their queues may depend on this one.
func (w *Want) beginRound(at int64) []referral {
	if at == 0 && !w.hasSearched {
		if trackers := w.site.localTrackers(w.key()); len(trackers) > 0 {
			w.update(func() { w.wantStatus = wantStatus{state: blobAbsent, queued: true} })
			return trackers
		}
	}
	w.beginSeek(at)
	return nil
}

// authorize reports whether neighbours may and should be asked for the blob, and renews the permit for them.
func (w *Want) authorize(ctx context.Context) (ok bool) {
	if len(w.candidates()) == 0 || w.failures.Load() >= maxNeighbourFailures || ctx.Err() != nil {
		return false
	}
	w.permit, ok = w.terms.Authorize(ctx, w.upstreamDown, w.scope)
	return ok
}

// chooseSources returns the neighbours to request the blob from, and whether the first has all of it. If there are
// none, this node has been elected to download it from the registry.
func (w *Want) chooseSources(ctx context.Context, at int64) (from []peer.ID, isComplete bool) {
	deadline := time.Now().Add(w.site.cfg.AnswerWithin)
	for delay := electionPollDelay; ; delay *= 2 {
		if from, isComplete = w.seek(ctx, w.candidates(), at); len(from) > 0 {
			break
		}
		if from = w.sampledHolders(ctx); len(from) > 0 {
			isComplete = true
			break
		}
		first := w.claimDownload()
		if first == "" {
			return nil, false
		}
		// An importer needs a source that has stopped seeking, or two zones could wait for each other. So ask again.
		if !w.isRemote(first) || time.Until(deadline) < delay || !retry.Sleep(ctx, delay) {
			return []peer.ID{first}, false
		}
		w.beginSeek(at)
	}
	if w.isRemote(from[0]) {
		if first := w.claimImport(); first != "" {
			return []peer.ID{first}, false
		}
	}
	return from, isComplete
}

// seekResult is a nearby node's answer to the question whether it has a blob.
type seekResult struct {
	peer peer.ID
	seekResponse
}

// seek asks the given nearby nodes concurrently for the blob, of which this node already has at bytes. It returns the
// first node that has the whole blob, with isComplete set, or else all that are downloading it, in random order. It
// returns nodes of other zones only if this node's zone has neither.
func (w *Want) seek(ctx context.Context, neighbours []peer.ID, at int64) (from []peer.ID, isComplete bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	question := peers.Encode(seekRequest{Digest: w.blob.Digest, Offset: at})
	timeout, permit := w.site.answerTimeout(w.scope), w.permit
	ask := func(group []peer.ID) <-chan seekResult {
		answers := make(chan seekResult, len(group))
		for _, p := range group {
			go func() {
				answers <- seekResult{p, w.site.queryStateWithin(ctx, timeout, p, permit, peers.OpSeek, question)}
			}()
		}
		return answers
	}
	w.sampling.holders = nil
	local, remote := w.splitByZone(neighbours)
	localAnswers, remoteAnswers := ask(local), ask(remote)
	if from, isComplete = w.collect(localAnswers, len(local)); len(from) > 0 {
		return from, isComplete
	}
	return w.collect(remoteAnswers, len(remote))
}

// collect reads up to n answers, and returns the best sources among them as [Want.seek] describes.
func (w *Want) collect(answers <-chan seekResult, n int) (from []peer.ID, isComplete bool) {
	for range n {
		switch a := <-answers; a.State {
		case BlobComplete:
			if w.slowHolders.Load() < maxSlowHolders {
				return []peer.ID{a.peer}, true
			}
		case BlobDownloading:
			from = append(from, a.peer)
		case blobSeeking:
			w.onPeerSeek(a.peer, a.Offset)
		case blobAbsent:
			if a.Offset == needsSample && w.site.HasSecret() && w.site.IsMember(a.peer) {
				w.sampling.holders = append(w.sampling.holders, a.peer)
			}
		}
	}
	rand.Shuffle(len(from), func(i, j int) { from[i], from[j] = from[j], from[i] })
	return from, false
}

// queryState sends p the permit, if any, and then a request for the state of a blob. After a timeout or an invalid
// response, p is skipped for a while.
func (s *Site) queryState(ctx context.Context, p peer.ID, permit *Permit, op string, question []byte) seekResponse {
	return s.queryStateWithin(ctx, s.cfg.AnswerWithin, p, permit, op, question)
}

func (s *Site) queryStateWithin(
	ctx context.Context, timeout time.Duration, p peer.ID, permit *Permit, op string, question []byte,
) seekResponse {
	s.sendPermit(ctx, p, permit)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	b, err := s.deps.Net.Request(ctx, p, op, question)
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

// HandleSeek responds to a neighbour with this node's state for a blob: stored, downloading, seeking or absent.
func (s *Site) HandleSeek(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodeSeekRequest(req)
	if err != nil {
		return nil, err
	}
	return peers.Encode(s.blobState(from, q.Digest, func(w *Want) seekResponse {
		return w.onPeerSeek(from, q.Offset)
	})), nil
}

// blobState returns the state of blob d as far as p may know it. ofWant supplies the state of a running download.
func (s *Site) blobState(p peer.ID, d digest.Digest, ofWant func(*Want) seekResponse) seekResponse {
	a := seekResponse{State: blobAbsent}
	if !s.IsNeighbour(p) {
		return a
	}
	s.health.markResponsive(p)
	w := s.findWant(d) // before the store, so that a download that ends now is seen in one of them
	q := peerRequest{peer: p, digest: d}
	if _, ok := s.canServe(q); ok {
		a.State = BlobComplete
	} else if w != nil && w.mayServe(q) {
		a = ofWant(w)
	} else if isOffered := s.offersWaiver(p, d); isOffered {
		a.State = BlobComplete
	} else if f, _, ok := s.openUnproven(q); ok {
		_ = f.Close() // read-only
		a.Offset = needsSample
	}
	return a
}
