package mirror

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// Document returns the descriptor of a manifest or index that who may read. It downloads the document unless it is
// stored with an origin that allows who. It does not fail for lack of space: see [seed.Content.PutDocument].
func (p *Puller) Document(ctx context.Context, who access.Requester, ref upstream.Ref) (d image.Descriptor, err error) {
	err = p.deps.Client.retryLimited(ctx, who, func() error {
		d, err = p.documentOnce(ctx, who, ref)
		if err != nil {
			return err
		}
		if isClosed := p.AwaitRecheck(ctx, who, ref.Repository(), d.Digest, access.ReadManifest); isClosed {
			d, err = p.documentOnce(ctx, who, ref) // fails as for any private image
		}
		return err
	})
	return d, err
}

// DocumentByTag downloads the manifest or index that ref's tag names from the registry, and stores it. It also returns
// which credentials the request carried.
func (p *Puller) DocumentByTag(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (_ image.Descriptor, _ login.Sent, err error) {
	var doc fetchedDocument
	err = p.deps.Client.retryLimited(ctx, who, func() error {
		doc, err = p.downloadDocument(ctx, who, ref)
		return err
	})
	return doc.Descriptor, doc.sent, err
}

// documentOnce makes one attempt to get the manifest or index ref for who, from the store or by a download. Other
// requests and members wait for that download, so it does not wait for a rate limit to end. [Puller.Document] does that
// between attempts.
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
		if !ok || p.MayRead(ctx, who, ref, ref.Digest) {
			if d, ok := p.storedDocument(ctx, who, ref); ok {
				return d, nil
			}
		}
	}
	doc, err := p.downloadDocument(ctx, who, ref)
	// The download shows that who may read the document only if it was the answer to who's own request. A member may
	// instead have sent what it got from a passed-on mirror, which proves nothing for an outsider.
	isOwnAnswer := doc.origin.Source == access.FromRegistry ||
		(doc.origin.Source == access.FromRedirect && !(who.IsOutsider() && doc.origin.IsFromMirror()))
	if err != nil || isOwnAnswer {
		return doc.Descriptor, err
	}
	if doc.origin.IsFromMirror() { // another member may have checked it
		p.adoptMembersOrigin(ctx, who, ref, doc.Descriptor)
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
	b, err := p.deps.Content.ReadBlob(ref.Digest, image.MaxManifest)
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
		return doc, api.ErrOffline
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer p.deps.Waivers.ProbeIfSilent(ctx, who, ref)()
	awaitOpenCheck := p.deps.Client.startOpenCheck(ctx, who, ref)
	if ref.Digest == "" {
		doc, err = p.requestDocument(ctx, who, ref)
	} else {
		if p.deps.Site.HasNeighbours() && !p.isUnreachable(ref) {
			awaitOpenCheck() // neighbours are not asked for a private manifest
		}
		blob := image.Descriptor{MediaType: image.MediaTypeDockerManifest, Digest: ref.Digest}
		want := p.deps.Site.Want(blob, p.termsFor(who, ref, blob), nil)
		defer want.End()
		doc, err = p.fetchByDigest(ctx, who, ref, want)
	}
	if err != nil {
		return fetchedDocument{}, err
	}
	if doc.isFromNamedRepository() && doc.origin.NeedsLogin() {
		if open := awaitOpenCheck(); open.Digest == doc.Digest {
			doc.origin = open.Origin
		}
	}
	if ref.Digest != "" && doc.isFromNamedRepository() && doc.origin.NeedsLogin() {
		p.deps.Tags.RecordPrivateRead(who, ref)
	}
	return doc, p.storeDocument(ctx, doc)
}

func (p *Puller) storeDocument(ctx context.Context, doc fetchedDocument) error {
	// Record the origin first, so that no request finds the document without it.
	p.addOrigin(doc.Digest, doc.origin)
	err := p.deps.Content.CacheDocument(ctx, doc.Digest, doc.data)
	// Record it again, because pruneOrigins may have deleted it while the document had no file.
	p.addOrigin(doc.Digest, doc.origin)
	if doc.sent&login.ViaPassedOnMirror != 0 {
		p.noteMirrorDownload()
	}
	if api.IsFull(err) {
		p.log.Warn("passing on a blob without saving it", "digest", doc.Digest, "err", err)
		return nil
	}
	return err
}
