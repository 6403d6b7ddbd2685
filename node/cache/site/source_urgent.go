package site

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// An urgentSource is the [blobfetch.Source] for the ranges that containers need from one member.
type urgentSource struct {
	transfers.SourceHooks
	download *Want
	member   peer.ID

	permit   atomic.Pointer[Permit]
	latest   atomic.Pointer[NeighbourReader]
	received atomic.Int64
}

// Holder implements [blobfetch.Job.Holder].
func (f *Finder) Holder(name string) blobfetch.Source {
	return &urgentSource{SourceHooks: f.SourceHooks, download: f.Want, member: peer.ID(name)}
}

func (s *urgentSource) Info() blobfetch.Info {
	return blobfetch.Info{Name: "urgent " + string(s.member), Kind: blobfetch.Holder, Provisional: true}
}

// authorize returns a Want for one request, because the download's own changes during searches.
func (s *urgentSource) authorize(ctx context.Context) (w *Want, ok bool) {
	w = s.download.site.newWant(s.download.blob, s.download.terms, nil)
	if !w.site.IsMember(s.member) || !w.site.isEnabled() || !w.site.isInScope(s.member, AllNeighbours) {
		return nil, false
	}
	w.membersOnly = true // which also keeps the stream on the open connection
	if w.permit = s.permit.Load(); w.permit != nil && time.Since(w.permit.checked) < permitOfferTTL/2 {
		return w, true
	}
	permit, ok := w.terms.Authorize(ctx, false, AllNeighbours)
	if ok {
		w.permit = permit.Confirmed(ctx)
		s.permit.Store(w.permit)
	}
	return w, ok
}

func (s *urgentSource) Open(ctx context.Context, want blobfetch.Range) (blobfetch.Stream, error) {
	w, ok := s.authorize(ctx)
	if !ok {
		return blobfetch.Stream{}, errors.New("the member may not be asked for the blob")
	}
	w.site.sendPermit(ctx, s.member, w.permit)
	r, _, err := w.openStream(ctx, s.member, downloadRequest{
		Digest:     w.blob.Digest,
		From:       want.From,
		To:         want.To,
		Repository: w.terms.Expected.Repository,
		Urgent:     true,
	})
	if r == nil {
		return blobfetch.Stream{}, cmp.Or(err, errors.New("the member no longer has the blob"))
	}
	s.latest.Store(r)
	s.download.update(func() { s.download.via = cmp.Or(s.download.via, s.member) }) // this node cannot vouch for them
	context.AfterFunc(ctx, func() { _ = r.conn.Close() })
	body := struct { // without r's own timeout, which takes no account of the streams beside it
		io.Reader
		io.Closer
	}{r.r, r.conn}
	return s.Stream(body, want, r.Origin, transfers.PhaseNeighbours, func(n int64) {
		s.Stats.AddBytes(transfers.Sources{Neighbours: n})
		s.received.Add(n)
	}), nil
}

func (s *urgentSource) Report(v blobfetch.Verdict) {
	switch r := s.latest.Load(); v {
	case blobfetch.Honest:
		s.download.site.deps.Credit(s.member, min(s.received.Swap(0), r.Size))
	case blobfetch.Suspect:
		r.requestCheck()
	case blobfetch.Corrupt:
		r.markCorrupt()
	}
}

func (*urgentSource) Close() {}
