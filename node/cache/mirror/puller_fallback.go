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

// UsesStrangers reports whether a download from ref's registry may use the releases and shares of authors whom the user
// has not named. That needs an outage or a rate limit, because anybody can share any image, and would then see who
// pulls it. cause is the registry's last error in this download, or nil.
func (p *Puller) UsesStrangers(ref upstream.Ref, cause error) bool {
	return p.deps.Registries == nil || p.deps.Tags.IsFailing(ref) || tags.IsOutage(cause)
}

// publicImagesWith returns the infohashes of the released or shared images that contain blob d of ref's repository. For
// privacy, peers outside the local network and site are asked only for blobs of such images. See [Puller.UsesStrangers]
// for cause.
func (p *Puller) publicImagesWith(ref upstream.Ref, d digest.Digest, cause error) []metainfo.Infohash {
	name := ref.Name()
	roots := append([]digest.Digest{d}, p.deps.Pulled.IndexesWith(name, d)...)
	for _, m := range p.deps.Pulled.ManifestsWith(name, d) {
		roots = append(append(roots, m.Digest), p.deps.Pulled.IndexesWith(name, m.Digest)...)
	}
	slices.Sort(roots[1:])
	return p.deps.HolderFinder.Images(p.UsesStrangers(ref, cause), slices.Compact(roots)...)
}

// fromHolders downloads ref's manifest or index from peers that seed one of the given images.
func (p *Puller) fromHolders(ctx context.Context, ref upstream.Ref, images []metainfo.Infohash) (fetchedDocument, error) {
	b, err := p.deps.HolderFinder.Blob(ctx, ref.Digest, images)
	if err != nil {
		return fetchedDocument{}, err
	}
	p.deps.Transfers.PullList.AddDocumentBytes(ref.Name(), transfers.Sources{Peers: int64(len(b))})
	doc := fetchedDocument{data: b, origin: p.swarmOrigin(ref)}
	doc.Descriptor, err = describeDocument(ref.Digest, b)
	return doc, err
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
	images := p.publicImagesWith(ref, ref.Digest, nil)
	doc, err := p.raceHolders(ctx, who, ref, images)
	if !tags.IsOutage(err) {
		return doc, err
	}
	if all := p.publicImagesWith(ref, ref.Digest, err); !slices.Equal(all, images) { // strangers count now
		if doc, err := p.fromHolders(ctx, ref, all); err == nil {
			return doc, nil
		}
	}
	return doc, err
}

// raceHolders requests ref from the registry, and from the seeders of images once the registry is late or has failed.
func (p *Puller) raceHolders(
	ctx context.Context, who access.Requester, ref upstream.Ref, images []metainfo.Infohash,
) (fetchedDocument, error) {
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
				doc, err := p.fromHolders(ctx, ref, images)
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
