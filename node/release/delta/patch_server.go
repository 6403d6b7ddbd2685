package delta

import (
	"bytes"
	"context"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/gzipchunks"
	"github.com/dockchains/dockchain/node/image/patch"
	"github.com/dockchains/dockchain/node/release/patchcache"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// patchCost is how many times as long as the list of a layer its patch takes to make.
const patchCost = 20

// mayRead returns whether peer p may read a layer of s. A patch and its target reveal the base, so each request needs both.
func (s *Server) mayRead(ctx context.Context, p peer.ID, in scope) func(digest.Digest) bool {
	if in.Author == "" {
		return func(d digest.Digest) bool { return s.members.MayRead(p, in.Repo, d) }
	}
	return func(d digest.Digest) bool {
		return s.updater.isReleasedIn(ctx, in.Author, in.Repo, d) && s.mayGive(p, d)
	}
}

// HandlePatch answers [PatchOp]. It causes no work on a patch.
func (s *Server) HandlePatch(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodePatchQuery(req)
	if err != nil {
		return nil, err
	}
	o, err := s.offer(ctx, from, q)
	if err != nil {
		return nil, err
	}
	return peers.Encode(o), nil
}

func (s *Server) offer(ctx context.Context, to peer.ID, q patchQuery) (o patchOffer, _ error) {
	deps, mayRead := &s.updater.deps, s.mayRead(ctx, to, q.scope)
	if q.Format != patch.Format || !mayRead(q.Target) || !deps.Patches.IsPatchable(q.Target) {
		return o, api.ErrNotFound
	}
	o.Chain = deps.Patches.Chain(q.Target, q.Bases, mayRead)
	if len(o.Chain) == 1 {
		return o, nil
	}
	var untried []digest.Digest
	for _, base := range q.Bases {
		switch p := (patchcache.Pair{Base: base, Target: q.Target}); {
		case base == q.Target || !mayRead(base):
		case deps.Patches.IsUnrelated(p):
			o.Unrelated = append(o.Unrelated, base)
		case !deps.Patches.IsKnown(p) && deps.Patches.IsPatchable(base):
			untried = append(untried, base)
		}
	}
	// If a likelier base was of no use, the others are not worth a wait either.
	if len(untried) > 0 && len(o.Unrelated) == 0 {
		p := patchcache.Pair{Base: untried[0], Target: q.Target}
		wait, isQueued := deps.Maker.Estimate(p)
		if isQueued || s.updater.gzip.peerWork.Tokens() >= float64(s.costOf(p)) {
			o.Base, o.Wait = p.Base, wait.Milliseconds()
		}
	}
	return o, nil
}

// costOf returns what the patch for p takes from the budget for peers' requests.
func (s *Server) costOf(p patchcache.Pair) int {
	size, _ := s.updater.deps.Layers.Stat(p.Target) // a layer that is gone causes no work
	return int(min(patchCost*size>>20, listBurst))
}

// servePatch answers askMake or askPatch.
func (s *Server) servePatch(ctx context.Context, to peer.ID, w io.Writer, what byte, body io.Reader) error {
	request, err := io.ReadAll(body)
	switch {
	case err != nil:
		return err
	case what == askMake:
		return s.sendMade(ctx, to, w, request)
	}
	return s.sendPatch(ctx, to, w, request)
}

// sendMade answers askMake: it has the offered patch made, and responds with the offer after that.
func (s *Server) sendMade(ctx context.Context, to peer.ID, w io.Writer, request []byte) error {
	q, err := decodePatchQuery(request)
	if err != nil {
		return err
	}
	o, err := s.offer(ctx, to, q)
	if err == nil && o.Base != "" {
		if q.Author == "" {
			s.members.NoteSlowLink(to)
		}
		err = s.awaitMade(ctx, w, patchcache.Pair{Base: o.Base, Target: q.Target})
		if err == nil {
			o, err = s.offer(ctx, to, q)
		}
	}
	if err != nil {
		o = patchOffer{}
	}
	encoded := peers.Encode(o)
	return respond(w, bytes.NewReader(encoded), int64(len(encoded)))
}

// awaitMade sends heartbeats until the patch for p has been tried, or the asker has left.
func (s *Server) awaitMade(ctx context.Context, w io.Writer, p patchcache.Pair) error {
	maker := s.updater.deps.Maker
	if _, isQueued := maker.Estimate(p); !isQueued {
		if isAllowed := s.updater.gzip.peerWork.AllowN(time.Now(), s.costOf(p)); !isAllowed {
			return errRefused
		}
	}
	for done := maker.Request(p); ; {
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(heartbeatInterval):
			if err := sendHeartbeat(w); err != nil {
				return err
			}
		}
	}
}

// sendPatch answers askPatch. The response is empty if the asker may not have the patch, or it is gone.
func (s *Server) sendPatch(ctx context.Context, to peer.ID, w io.Writer, request []byte) error {
	q, err := decodePatchRange(request)
	if err != nil {
		return err
	}
	mayRead := s.mayRead(ctx, to, q.scope)
	if !mayRead(q.Target) || !mayRead(q.Base) {
		return respond(w, zeros{}, 0)
	}
	body := io.LimitReader(zeros{}, gzipchunks.MaxProbe)
	if q.Hash != "" {
		f, err := s.updater.deps.Patches.Open(q.Pair, q.Hash)
		if err != nil {
			return respond(w, zeros{}, 0)
		}
		defer f.Close()
		body = io.MultiReader(io.NewSectionReader(f, q.Offset, q.Length), body)
	}
	return respond(w, body, q.Length)
}
