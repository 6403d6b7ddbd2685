package mirror

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Document returns the descriptor of a manifest or index that who may read. It downloads the document unless it is
// stored with an origin that allows who.
func (p *Puller) Document(ctx context.Context, who access.Requester, ref upstream.Ref) (d image.Descriptor, err error) {
	err = p.retryLimited(ctx, who, func() error {
		d, err = p.documentOnce(ctx, who, ref)
		return err
	})
	return d, err
}

// documentOnce is one attempt of Document. Other requests and members wait for it, so it must not wait for a backoff.
func (p *Puller) documentOnce(ctx context.Context, who access.Requester, ref upstream.Ref) (image.Descriptor, error) {
	if ref.Digest != "" {
		ref.Tag = ""
		if d, ok := p.storedDocument(ctx, who, ref); ok {
			return d, nil
		}
		// Requests share a download. The key has the repository, so that a slow registry holds up no other.
		key := ref.String()
		unlock, ok := p.documentLocks.TryLock(key)
		if !ok {
			var err error
			if unlock, err = p.documentLocks.Lock(ctx, key); err != nil {
				return image.Descriptor{}, err
			}
		}
		defer unlock()
		if !ok || p.mayRead(ctx, who, ref, ref.Digest) {
			if d, ok := p.storedDocument(ctx, who, ref); ok {
				return d, nil
			}
		}
	}
	doc, err := p.downloadDocument(ctx, who, ref)
	if err != nil || doc.origin.Source == access.FromRegistry || doc.origin.Source == access.FromRedirect {
		return doc.Descriptor, err
	}
	if _, ok := p.confirmDocument(ctx, who, ref); ok {
		return doc.Descriptor, nil
	}
	if doc, err = p.requestDocument(ctx, who, ref); err != nil { // the word of the peer that sent it is not enough
		return image.Descriptor{}, err
	}
	return doc.Descriptor, p.storeDocument(ctx, doc)
}

// storedDocument describes the manifest or index ref.Digest, if it is stored intact and who may read it.
func (p *Puller) storedDocument(ctx context.Context, who access.Requester, ref upstream.Ref) (image.Descriptor, bool) {
	b, err := p.deps.Seeder.ReadBlob(ref.Digest, image.MaxManifest)
	if err != nil {
		return image.Descriptor{}, false
	}
	d, err := describeDocument(ref.Digest, b)
	if err != nil || !p.HasBlob(d) {
		return image.Descriptor{}, false
	}
	_, ok := p.confirmDocument(ctx, who, ref)
	return d, ok
}

// downloadDocument downloads and stores a manifest or index. For a digest it tries neighbours, the registry, and the
// seeders of released or shared images. For a tag it uses only the registry.
func (p *Puller) downloadDocument(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (doc fetchedDocument, err error) {
	if p.deps.Registries == nil {
		return doc, errdefs.ErrOffline
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	openDigest := p.startOpenCheck(ctx, who, ref)
	if ref.Digest == "" {
		doc, err = p.requestDocument(ctx, who, ref)
	} else {
		if p.deps.Site.HasNeighbours() && !p.isUnreachable(ref) {
			openDigest() // neighbours are not asked for a private manifest
		}
		blob := image.Descriptor{MediaType: image.MediaTypeDockerManifest, Digest: ref.Digest}
		want := p.deps.Site.Want(blob, p.termsFor(who, ref, blob), nil)
		defer want.End()
		doc, err = p.fetchByDigest(ctx, who, ref, want)
	}
	if err != nil {
		return fetchedDocument{}, err
	}
	if doc.origin.Source == access.FromRegistry && doc.origin.NeedsLogin() && openDigest() == doc.Digest {
		doc.origin = access.OriginOf(ctx, p.deps.Registries, ref, 0)
	}
	return doc, p.storeDocument(ctx, doc)
}

// fetchByDigest tries nearby nodes before the registry. If the registry fails or stays silent, it asks nearby nodes
// again, including slow and unresponsive ones.
func (p *Puller) fetchByDigest(
	ctx context.Context, who access.Requester, ref upstream.Ref, want *Want,
) (fetchedDocument, error) {
	near, found := p.documentFromNeighbours(ctx, ref, want)
	if found {
		return near, nil
	}
	askAll := func(ctx context.Context, upstreamDown bool) bool {
		want.upstreamDown = upstreamDown
		want.AskAll()
		near, found = p.documentFromNeighbours(ctx, ref, want)
		return found
	}
	waiting, stop := cancelWhen(ctx, errRegistrySilent, p.searchInterval(ref), func(ctx context.Context) bool {
		return askAll(ctx, true)
	})
	doc, err := p.fetchDocumentHedged(waiting, who, ref)
	stop()
	if errors.Is(err, upstream.ErrRateLimited) {
		// Release the members that wait for this node, and ask with a Want that they cannot see. Otherwise this node
		// could elect one of them, and each would wait for the other.
		want.End()
		want = p.deps.Site.newWant(want.blob, want.terms, nil)
	}
	if err != nil && !isRefusal(err) && (found || askAll(ctx, upstream.IsAway(err))) {
		return near, nil
	}
	return doc, err
}

// documentFromNeighbours downloads and verifies the manifest or index ref.Digest.
func (p *Puller) documentFromNeighbours(ctx context.Context, ref upstream.Ref, want *Want) (fetchedDocument, bool) {
	b, origin := want.readDocument(ctx)
	d, err := describeDocument(ref.Digest, b)
	if err != nil {
		return fetchedDocument{}, false
	}
	p.deps.Transfers.PullList.AddDocumentBytes(ref.Name(), transfers.Sources{Neighbours: d.Size})
	return fetchedDocument{d, b, origin}, true
}

// maxCorruptAttempts is how many neighbours may fail to send a manifest or index before the registry is asked.
const maxCorruptAttempts = 3

// readDocument downloads and verifies a small blob. It returns nil if no neighbour delivers it.
func (w *Want) readDocument(ctx context.Context) ([]byte, access.Origin) {
	for range maxCorruptAttempts {
		part := w.OpenFromNeighbour(ctx, 0)
		if part == nil {
			break
		}
		b, err := io.ReadAll(io.LimitReader(part, image.MaxManifest+1))
		_ = part.Close() // read-only
		if err == nil && int64(len(b)) == part.Size && w.blob.Digest.Algorithm().FromBytes(b) == w.blob.Digest {
			part.markVerified()
			return b, part.Origin
		}
		if err == nil {
			part.markCorrupt()
		} else {
			part.markBroken(err)
		}
	}
	return nil, access.Origin{}
}

func (p *Puller) storeDocument(ctx context.Context, doc fetchedDocument) error {
	p.addOrigin(doc.Digest, doc.origin) // first, so that no request finds the document without it
	err := p.deps.Blobs.Put(ctx, doc.Digest, doc.Size, bytes.NewReader(doc.data))
	p.addOrigin(doc.Digest, doc.origin) // it may have been pruned in between
	return errdefs.SpaceError(err)
}

func isDocument(d image.Descriptor) bool {
	return image.IsManifest(d.MediaType) || image.IsIndex(d.MediaType)
}
