package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// publicImagesWith returns the infohashes of the released or shared images that contain blob d. name is the repository
// from which d was pulled. For privacy, peers outside the local network and site are asked only for blobs of such
// images.
func (p *Puller) publicImagesWith(name string, d digest.Digest) []metainfo.Infohash {
	roots := append([]digest.Digest{d}, p.deps.Pulled.IndexesWith(name, d)...)
	for _, m := range p.deps.Pulled.ManifestsWith(name, d) {
		roots = append(append(roots, m.Digest), p.deps.Pulled.IndexesWith(name, m.Digest)...)
	}
	slices.Sort(roots[1:])
	return p.deps.HolderFinder.Images(slices.Compact(roots)...)
}

// fromHolders downloads a small blob from peers that seed one of the given images.
func (p *Puller) fromHolders(ctx context.Context, name string, d digest.Digest, images []metainfo.Infohash) ([]byte, error) {
	b, err := p.deps.HolderFinder.Blob(ctx, d, images)
	if err == nil {
		p.deps.Transfers.PullList.AddDocumentBytes(name, transfers.Sources{Peers: int64(len(b))})
	}
	return b, err
}

// hedgeDelay is how long to wait for the registry before also requesting a manifest from peers.
const hedgeDelay = time.Second

// isUnreachable reports whether ref's registry is known to be unresponsive.
func (p *Puller) isUnreachable(ref upstream.Ref) bool { return p.deps.Tags.IsUnreachable(ref) }

// fetchDocumentHedged requests a manifest or index from the registry. If the registry is slow or fails, it also
// queries the seeders of public images that contain it. The first success wins, which is safe because the digest is
// verified. It does not show that the repository has the document: see [Puller.CheckRepository].
func (p *Puller) fetchDocumentHedged(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (fetchedDocument, error) {
	images := p.publicImagesWith(ref.Name(), ref.Digest)
	if len(images) == 0 {
		return p.requestDocument(ctx, who, ref)
	}
	type answer struct {
		fetchedDocument
		err       error
		byHolders bool
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers, sentAt := make(chan answer, 2), time.Now()
	go func() {
		doc, err := p.requestDocument(ctx, who, ref)
		answers <- answer{doc, err, false}
	}()
	soon := time.NewTimer(hedgeDelay)
	defer soon.Stop()
	if p.isUnreachable(ref) {
		soon.Reset(0)
	}
	var refused error
	for waiting, asking := 1, false; waiting > 0; {
		select {
		case a := <-answers:
			waiting--
			switch {
			case a.err == nil:
				if a.byHolders && (refused == nil || upstream.IsAway(refused)) && !p.isUnreachable(ref) {
					p.deps.Tags.RecordSilence(who, ref, sentAt, cmp.Or(refused, tags.ErrRegistrySilent))
				}
				return a.fetchedDocument, nil
			case !a.byHolders:
				isFinal := !p.isInRepository(ctx, ref) && p.deps.Tags.IsDecision(ctx, ref, a.err)
				if isFinal {
					return fetchedDocument{}, a.err
				}
				refused = a.err
			}
		case <-soon.C:
		}
		if !asking {
			asking = true
			waiting++
			go func() {
				b, err := p.fromHolders(ctx, ref.Name(), ref.Digest, images)
				doc := fetchedDocument{data: b, origin: p.swarmOrigin(ref)}
				if err == nil {
					doc.Descriptor, err = describeDocument(ref.Digest, b)
				}
				answers <- answer{doc, err, true}
			}()
		}
	}
	return fetchedDocument{}, fmt.Errorf("%w; and nobody who shares or released it can send it now", refused)
}

// swarmOrigin returns the origin of bytes that seeders send for a pull from ref's repository.
func (p *Puller) swarmOrigin(ref upstream.Ref) access.Origin {
	return access.Origin{Source: access.FromSwarm, Scope: p.origins.Release().Scope, Repository: ref.Repository()}
}

func describeDocument(d digest.Digest, b []byte) (image.Descriptor, error) {
	doc, err := image.Parse("", b)
	if err != nil {
		return image.Descriptor{}, err
	}
	return image.Descriptor{MediaType: doc.MediaType, Digest: d, Size: int64(len(b))}, nil
}
