package authorlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/bykind"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxShares limits how many share entries (log entries saying that an author seeds an image from another registry) a
// peer gets in one response.
const maxShares = 8

// HandleReleases answers a peer's request for the log entries about a torrent's infohash. It returns all known
// releases, then the entries that share the torrent as an upstream image, each with its proof.
func (r *Reader) HandleReleases(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.ReleasesRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	ih, err := metainfo.ParseInfohash(q.Infohash)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	releases, err := r.deps.Store.ReleasesOf(ih.String())
	if err != nil {
		return nil, err
	}
	var places []store.EntryAt
	for _, at := range newestOfEachAuthor(releases, peers.MaxReleases) {
		places = append(places, store.EntryAt(at))
	}
	sharers, err := r.deps.Catalog.Shares.Names(ih.String(), maxShares)
	if err != nil {
		return nil, err
	}
	for _, s := range sharers {
		places = append(places, store.EntryAt{Author: s.Author, Index: s.Entry})
	}
	var a peers.ReleasesResponse
	size := 0
	for _, at := range places[:min(len(places), peers.MaxReleases)] {
		p, err := r.deps.Ledger.Prove(ctx, at.Author, at.Index)
		if errors.Is(err, ledger.ErrNotFound) {
			continue // the entry belongs to an abandoned history
		}
		if err != nil {
			return nil, err
		}
		proved := p.Encode()
		if size += len(proved) + 1; size > peers.MaxResponse-64 {
			break // proofs grow with each key rotation, so not all may fit
		}
		a.Releases = append(a.Releases, proved)
	}
	if len(a.Releases) == 0 {
		return nil, api.ErrNotFound
	}
	return peers.Encode(a), nil
}

// newestOfEachAuthor returns at most limit of all, which is sorted by author and then newest first. One author's many
// tags of an image displace no other author's release.
func newestOfEachAuthor(all []store.ReleaseAt, limit int64) []store.ReleaseAt {
	all = slices.Clone(all[:min(len(all), 2*maxImageReleases)])
	slices.Reverse(all)
	all = bykind.Trim(all, limit, func(at store.ReleaseAt) (string, int64) { return string(at.Author), 1 })
	slices.Reverse(all)
	return all
}

// HandleRelease serves a proof of the latest release of a tag.
func (r *Reader) HandleRelease(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.ReleaseRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	rec, err := r.deps.Catalog.Resolve(ctx, ledger.AuthorID(q.Author), q.Repo, q.Tag)
	if api.IsNotFound(err) {
		return nil, api.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	p, err := r.deps.Ledger.Prove(ctx, rec.Author, rec.Index)
	if err != nil {
		return nil, err
	}
	return peers.Encode(peers.ReleasesResponse{Releases: []json.RawMessage{p.Encode()}}), nil
}

// HandleLog serves the requested ranges of one or more logs, up to the request's byte limit. Logs after the first are
// left out if they do not fit; the peer then requests them again.
func (r *Reader) HandleLog(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := reconcile.DecodePull(req)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	wants, mayCompress := cutCompressionOffer(q.Wants)
	var parts []reconcile.Part
	left, spare := q.MaxBytes, reconcile.MaxPullAnswer-reconcile.MaxPull-2*ledger.MaxLeaf
	for _, w := range wants {
		if len(parts) > 0 && (left <= 0 || spare <= note.MaxSize) {
			break
		}
		part, err := r.partOf(ctx, from, w, max(left, 1))
		if err != nil {
			return nil, err
		}
		size := SizeOf(part.Leaves)
		if size > left && len(parts) > 0 {
			break // a single entry exceeds the remaining budget
		}
		left -= size
		spare -= 2*len(part.Leaves) + len(part.Checkpoint) + 32*len(part.Growth) + 64
		parts = append(parts, part)
	}
	plain, err := reconcile.EncodeParts(parts)
	if err != nil || !mayCompress {
		return plain, err
	}
	return r.compressor.compress(plain)
}

// maxEntriesPerPart limits how many entries of one log a peer gets per response, since entries can be very small.
const maxEntriesPerPart = 8192

func (r *Reader) partOf(ctx context.Context, by peer.ID, w reconcile.Want, maxBytes int) (reconcile.Part, error) {
	if w.Author == r.deps.Me.ID && w.From == 0 && r.deps.Me.Restored.Unsure() {
		return reconcile.Part{}, nil // the peer would only echo our possibly outdated log
	}
	head, err := r.deps.Ledger.Head(w.Author)
	if err == nil && !r.deps.Catalog.isVisibleTo(by, head) {
		return reconcile.Part{}, nil
	}
	if api.IsNotFound(err) || (err == nil && (w.Size > head.Size || w.From > head.Size)) {
		if err == nil && w.Size == 0 { // the peer is ahead; report our head
			return reconcile.Part{Size: head.Size, Checkpoint: head.Checkpoint}, nil
		}
		return reconcile.Part{}, nil
	}
	if err != nil {
		return reconcile.Part{}, err
	}
	part := reconcile.Part{Size: w.Size}
	if w.Size == 0 {
		part.Size, part.Checkpoint = head.Size, head.Checkpoint
	}
	if w.From == part.Size {
		return part, nil
	}
	part.Leaves, err = r.deps.Ledger.Range(ctx, w.Author, w.From, min(part.Size, w.From+maxEntriesPerPart), maxBytes)
	if err != nil {
		return reconcile.Part{}, err
	}
	if to := w.From + uint64(len(part.Leaves)); to < part.Size {
		part.Growth, err = r.deps.Ledger.ProveConsistency(ctx, w.Author, to, part.Size)
	}
	return part, err
}

// HandleHead serves the newest entry of a log with its inclusion proof.
func (r *Reader) HandleHead(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	var q peers.HeadRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	author, err := ledger.ParseAuthorID(q.Author)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	head, err := r.deps.Ledger.Head(author)
	if api.IsNotFound(err) || (err == nil && !r.deps.Catalog.isVisibleTo(from, head)) {
		return nil, api.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	p, err := r.deps.Ledger.Prove(ctx, author, head.Size-1)
	if err != nil {
		return nil, err
	}
	return p.Encode(), nil
}

// HandleGrowth serves a consistency proof between two sizes of a log.
func (r *Reader) HandleGrowth(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.GrowthRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	author, err := ledger.ParseAuthorID(q.Author)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	growth, err := r.deps.Ledger.ProveConsistency(ctx, author, q.From, q.To)
	if api.IsNotFound(err) || errors.Is(err, ledger.ErrNotFound) {
		return nil, api.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	prefix, err := r.deps.Ledger.RootAt(author, q.From)
	if err != nil {
		return nil, err
	}
	return reconcile.EncodeGrowth(prefix, growth), nil
}
