package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// maxCorruptAttempts is how many times nearby nodes may send a corrupt copy of a blob. After that, the blob is
// downloaded only from the registry.
const maxCorruptAttempts = 3

// documentFromNeighbours downloads and verifies the manifest or index d. It returns nil if no neighbour delivers it.
func documentFromNeighbours(ctx context.Context, want *Want, d digest.Digest) []byte {
	for range maxCorruptAttempts {
		part := want.OpenFromNeighbour(ctx, 0)
		if part == nil {
			return nil
		}
		b, err := io.ReadAll(io.LimitReader(part, image.MaxManifest+1))
		_ = part.Close() // read-only
		if err == nil && int64(len(b)) == part.Size && d.Algorithm().FromBytes(b) == d {
			want.OnReceived()
			want.OnVerified()
			return b
		}
		if err == nil {
			want.OnCorrupt()
		}
	}
	return nil
}

// fetchDocument downloads and stores a manifest or index. Concurrent requests for the same digest share one download.
func (p *Puller) fetchDocument(ctx context.Context, ref upstream.Ref) (image.Descriptor, error) {
	ctx = p.withCheckedLogin(ctx, ref)
	if ref.Digest == "" {
		return p.downloadDocument(ctx, ref)
	}
	_, before := p.deps.Blobs.Stat(ref.Digest)
	unlock, err := p.deps.Transfers.BlobLock.Lock(ctx, ref.Digest.String())
	if err != nil {
		return image.Descriptor{}, err
	}
	if _, now := p.deps.Blobs.Stat(ref.Digest); before != nil && now == nil { // another request downloaded it meanwhile
		unlock()
		return p.Document(ctx, ref)
	}
	defer unlock()
	return p.downloadDocument(ctx, ref)
}

// downloadDocument downloads and stores a manifest or index. For a digest it tries neighbours, the registry, and the
// seeders of released or shared images. For a tag it uses only the registry.
func (p *Puller) downloadDocument(ctx context.Context, ref upstream.Ref) (image.Descriptor, error) {
	if ref.Digest != "" {
		return p.downloadByDigest(ctx, ref)
	}
	d, b, err := p.fetchDocumentHedged(ctx, ref)
	if err != nil {
		return image.Descriptor{}, err
	}
	ref.Tag, ref.Digest = "", d.Digest
	defer p.deps.Site.Want(d, p.checkVisibility(ref), nil).End()
	return d, p.storeDocument(ctx, ref, d, b)
}

// downloadByDigest downloads and stores the manifest or index ref.Digest, trying nearby nodes before the registry. If
// the registry fails or stays silent, it asks nearby nodes again, including slow and unresponsive ones.
func (p *Puller) downloadByDigest(ctx context.Context, ref upstream.Ref) (image.Descriptor, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	want := p.deps.Site.Want(image.Descriptor{Digest: ref.Digest}, p.checkVisibility(ref), nil)
	defer want.End()
	near, found, nearErr := p.tryNeighbourDocument(ctx, ref, want)
	if found {
		return near, nearErr
	}
	askAll := func(ctx context.Context, upstreamDown bool) bool {
		want.upstreamDown = upstreamDown
		want.AskAll()
		near, found, nearErr = p.tryNeighbourDocument(ctx, ref, want)
		return found
	}
	waiting, stop := cancelWhen(ctx, errRegistrySilent, p.searchInterval(ref), func(ctx context.Context) bool {
		return askAll(ctx, true)
	})
	d, b, err := p.fetchDocumentHedged(waiting, ref)
	stop()
	switch {
	case err == nil:
		return d, p.storeDocument(ctx, ref, d, b)
	case !isRefusal(err) && (found || askAll(ctx, upstream.IsAway(err))):
		return near, nearErr
	}
	want.Fail()
	return image.Descriptor{}, err
}

// tryNeighbourDocument downloads the manifest or index ref from nearby nodes and stores it. want tracks the download
// and selects the nodes. ok is false if none delivers it.
func (p *Puller) tryNeighbourDocument(ctx context.Context, ref upstream.Ref, want *Want) (d image.Descriptor, ok bool, err error) {
	b := documentFromNeighbours(ctx, want, ref.Digest)
	if b == nil {
		return d, false, nil
	}
	if d, err = describeDocument(ref.Digest, b); err != nil {
		return d, false, nil //nolint:nilerr // fall back to the registry
	}
	p.deps.Transfers.PullList.AddDocumentBytes(ref.Name(), transfers.Sources{Neighbours: d.Size})
	return d, true, p.storeDocument(ctx, ref, d, b)
}

func (p *Puller) storeDocument(ctx context.Context, ref upstream.Ref, d image.Descriptor, b []byte) error {
	p.markProven(ref)
	return errdefs.SpaceError(p.deps.Blobs.Put(ctx, d.Digest, d.Size, bytes.NewReader(b)))
}

// unverifiedKey is the key prefix that marks partial downloads with data from neighbours. Clients cannot read that
// data until the blob's digest has been verified.
const unverifiedKey = "unproven/"

func (p *Puller) isUnverified(d digest.Digest) bool {
	err := p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		_, err := tx.Get(unverifiedKey + d.String())
		return err
	})
	return !errors.Is(err, kv.ErrNotFound)
}

func (p *Puller) setUnverified(d digest.Digest, is bool) error {
	err := p.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		if is {
			return tx.Set(unverifiedKey+d.String(), nil)
		}
		return tx.Delete(unverifiedKey + d.String())
	})
	if err != nil {
		return fmt.Errorf("saving a download's verification state: %w", err)
	}
	return nil
}

// recordNeighbour records that p sent part of the layer, and marks the download as unverified. Call it before writing
// the data.
func (l *layerDownload) recordNeighbour(p peer.ID) error {
	if !slices.Contains(l.lan.sources, p) {
		l.lan.sources = append(l.lan.sources, p)
	}
	if l.lan.unverified {
		return nil
	}
	l.lan.unverified = true
	return l.puller.setUnverified(l.desc.Digest, true)
}

// clearUnverified forgets that the layer contains unverified data from nearby nodes, and which nodes sent it. Call it
// after the data was verified or discarded.
func (l *layerDownload) clearUnverified() {
	if !l.lan.unverified {
		return
	}
	l.lan.unverified, l.lan.sources = false, nil
	if err := l.puller.setUnverified(l.desc.Digest, false); err != nil {
		l.puller.log.Debug("cannot mark a download as verified", "digest", l.desc.Digest, "err", err)
	}
}
