package mirror

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// A proof needs a request to the registry. Neighbours and guests cannot make the node send one, and in an outage it
// would fail. So the node proves stored blobs in the background, before anybody asks for them.

const (
	// proofRetry is how long the node waits before it repeats a background proof that the registry has answered without
	// proving the blob. It also limits a checkPause.
	proofRetry = time.Hour
	// upkeepInterval is how often Run looks for work, and proofPause its pause between two images.
	upkeepInterval = time.Minute
	proofPause     = 100 * time.Millisecond
	// pruneInterval is how often the origins of deleted blobs are forgotten.
	pruneInterval = time.Hour
)

// Run does periodic upkeep until ctx ends. It proves the blobs that came from earlier versions, mere neighbours or
// passed-on mirrors, rechecks old marks, and deletes expired records.
func (p *Puller) Run(ctx context.Context) {
	var rechecking sync.WaitGroup
	defer rechecking.Wait()
	rechecks := make(chan struct{}, 1) // a round of them may take hours
	rechecking.Go(func() { p.runRechecks(ctx, rechecks) })
	var pruned time.Time
	// The first round assumes a neighbour, because none has connected yet.
	for audience := p.audience(true); ctx.Err() == nil; audience = p.audience(p.deps.Site.HasMereNeighbours()) {
		p.skipsChecks.Store(!p.hasOutsiders())
		if p.hasOutsiders() && p.deps.Registries != nil && len(rechecks) == 0 {
			rechecks <- struct{}{}
		}
		p.unchecked.Store(new(p.proveHearsay(ctx, audience)))
		// Only outsiders that this node or a member serves need confirmed tags. Mere neighbours get no tags.
		if p.siteServesOthers() {
			p.deps.Tags.ConfirmMirrored(ctx)
		}
		if !p.awaitRound(ctx) {
			return
		}
		p.prunePermits()
		if time.Since(pruned) >= pruneInterval {
			pruned = time.Now()
			p.pruneOrigins()
		}
	}
}

// audience returns the least trusted kind of requester that may ask this node for public images. Background proofs are
// made on its behalf, so that they also cover all more trusted requesters.
func (p *Puller) audience(hasMereNeighbours bool) access.Requester {
	switch {
	case p.deps.ServesOthers:
		return access.As(access.Guest)
	case hasMereNeighbours:
		return access.Requester{Role: access.Neighbour, SameMachine: true}
	}
	// A User may read the same blobs as a member without a permit.
	return access.As(access.User)
}

// proveHearsay proves the cached blobs that may be public, but whose origin is too weak to let audience read them. They
// came from an earlier version's cache, a mere neighbour or a passed-on mirror. It returns the registries that have not
// answered, except those that were asked only for the sake of other members.
func (p *Puller) proveHearsay(ctx context.Context, audience access.Requester) (silent []string) {
	repositories := map[string]access.Requester{} // for whom to prove each
	withheld, hasOutsiders := map[digest.Digest]bool{}, p.hasOutsiders()
	for d, origins := range p.origins.All() {
		for _, o := range origins {
			who, isKnown := repositories[o.Repository]
			switch {
			case o.IsRefused():
				continue
			case o.IsFromMirror() && hasOutsiders && p.checkPauses.isOver(o.Host()):
				// Prove it for guests even if this node has none, because a member may serve some.
				who = access.As(access.Guest)
			case o.Source == access.FromOldMark:
				// An earlier version marked the blob as public. Local users may read it already, but the mark may be
				// false.
				who = p.audience(true)
			case o.Source > access.FromOldMark && o.Source != access.FromNeighbour:
				continue
			case !isKnown:
				who = audience
			}
			if access.Decide(who, o.Repository, origins...) != access.Allow {
				repositories[o.Repository], withheld[d] = who, true
			}
		}
	}
	if len(repositories) == 0 {
		return nil
	}
	hasAnswered := map[string]bool{} // by registry, for the checks that only other nodes need
	defer func() {
		for host, ok := range hasAnswered {
			p.checkPauses.update(host, ok)
		}
	}()
	all, _ := p.deps.Pulled.Images() // the next round tries again
	for _, a := range all {
		ref, err := upstream.ParseRef(a.Name)
		who, ok := repositories[ref.Repository()]
		if err != nil || !ok || p.deps.Client.IsKnownPrivate(ref) || p.isPrivateToMirror(who, ref, a.Root.Digest) {
			continue
		}
		isWithheld := func(blob image.Descriptor) bool { return withheld[blob.Digest] }
		if !isWithheld(a.Root) && !slices.ContainsFunc(p.deps.Pulled.ListedBy(a.Root), isWithheld) {
			continue
		}
		err = p.proveAll(ctx, who, ref, a.Root)
		host, isSilent := access.HostOf(ref), err != nil && !access.IsRefusal(err)
		if isSilent {
			delete(repositories, ref.Repository())
		}
		if who.Role == access.Guest && !p.deps.ServesOthers {
			hasAnswered[host] = hasAnswered[host] || !isSilent
		} else if isSilent {
			silent = append(silent, host)
		}
		if !retry.Sleep(ctx, proofPause) {
			return nil
		}
	}
	if err := p.origins.DropOldMarks(slices.Collect(maps.Keys(repositories))...); err != nil { // they have answered
		p.log.Warn("cannot save which images of an earlier version are private", "err", err)
	}
	slices.Sort(silent)
	return slices.Compact(silent)
}

// Unchecked returns the registries that did not answer the last round of background proofs. Until they do, other
// machines cannot get some of the images that were cached from them.
func (p *Puller) Unchecked() []string { return *cmp.Or(p.unchecked.Load(), new([]string)) }

// proveLater starts background proofs for a pulled blob and, if it is a manifest, for the stored layers and config that
// it lists. A client does not request the layers that it already has, so its pull would not prove them. It may need
// them later in an outage, when no proof is possible.
func (p *Puller) proveLater(who access.Requester, ref upstream.Ref, blob image.Descriptor) {
	ref.Tag, ref.Digest = "", blob.Digest
	if p.deps.Registries == nil || p.deps.Restricted.Has(ref) {
		return
	}
	_, leave, err := p.startProof(ref.String(), func(ctx context.Context) error {
		if pulled.IsDocument(blob) || p.isInOpenImage(ctx, ref) {
			_ = p.proveAll(ctx, p.audience(p.deps.Site.HasMereNeighbours()), ref, blob) // the next pull tries again
		}
		if who.Role == access.Local && !who.Login.IsFor(ref.Repository()) && !p.deps.Client.IsOpenIn(ref, blob.Digest) {
			_ = p.proveAll(ctx, who, ref, blob)
		}
		return nil
	})
	if err == nil {
		leave()
	}
}

// proveIfMirrored calls [Puller.proveLater] for a manifest or index if only a passed-on mirror has sent it. Normally a
// client's GET of the document starts the proof. But there may never be one: pins, fetches and pulls of an image that
// is up to date send none.
func (p *Puller) proveIfMirrored(who access.Requester, ref upstream.Ref, document image.Descriptor) {
	if p.deps.Client.IsOnlyFromMirror(ref, document.Digest) {
		p.proveLater(who, ref, document)
	}
}

// isPrivateToMirror reports whether blob d has come only from a passed-on mirror, and the registry itself has
// refused it to the requester, or has sent other bytes.
func (p *Puller) isPrivateToMirror(who access.Requester, ref upstream.Ref, d digest.Digest) bool {
	_, hasFailed := p.failedProofs.Get(access.RequestKey(who, access.WithDigest(ref, d)))
	wasRefused := who.IsOutsider() && slices.ContainsFunc(p.origins.Of(d), access.Origin.IsRefused)
	return (hasFailed || wasRefused) && p.deps.Client.IsOnlyFromMirror(ref, d)
}

func (p *Puller) isInOpenImage(ctx context.Context, ref upstream.Ref) bool {
	return slices.ContainsFunc(p.deps.Pulled.ManifestsWith(ref.Name(), ref.Digest), func(m image.Descriptor) bool {
		return p.MayRead(ctx, access.As(access.User), ref, m.Digest)
	})
}

// Prove tries to prove for who the given stored blobs of ref's repository, with the layers and configs that they list.
// It stops at the first that fails.
func (p *Puller) Prove(ctx context.Context, who access.Requester, ref upstream.Ref, all []image.Descriptor) {
	ref.Tag = ""
	for _, blob := range all {
		if err := p.proveAll(ctx, who, ref, blob); err != nil {
			return
		}
	}
}

// proveAll proves root for who, and then the stored layers and config that it lists.
func (p *Puller) proveAll(ctx context.Context, who access.Requester, ref upstream.Ref, root image.Descriptor) error {
	if err := p.proveOnce(ctx, who, ref, root); err != nil || !image.IsManifest(root.MediaType) {
		return err
	}
	for _, blob := range p.deps.Pulled.ListedBy(root) {
		if err := p.proveOnce(ctx, who, ref, blob); err != nil && !access.IsRefusal(err) {
			return err
		}
	}
	return nil
}

// proveOnce tries to give a stored blob an origin that lets who read it. It does nothing if the blob has one, or is not
// stored. It returns [api.ErrRegistryDenied] if the registry does not prove the blob, and then does not ask again for
// proofRetry.
func (p *Puller) proveOnce(ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor) error {
	isProven := func() bool { return access.Decide(who, ref.Repository(), p.origins.Of(blob.Digest)...) == access.Allow }
	if isProven() {
		return nil
	}
	if size, err := p.deps.Layers.Stat(blob.Digest); err != nil || size != blob.Size {
		return nil //nolint:nilerr // a download records its own origin
	}
	ref.Digest = blob.Digest
	key, now := access.RequestKey(who, ref), p.deps.Clock.Now()
	if at, ok := p.failedProofs.Get(key); (ok && now.Sub(at).Abs() < proofRetry) ||
		(!who.Identity().Node && p.deps.Client.IsKnownPrivate(ref)) {
		return api.ErrRegistryDenied
	}
	if p.isUnreachable(ref) {
		return api.ErrRegistryUnreachable
	}
	p.awaitCommit(ctx, blob.Digest)
	if p.approveStored(ctx, who, ref, accessKind(blob)); isProven() {
		return nil
	}
	err := p.proveWithRegistry(ctx, who, ref, blob)
	if !isProven() && (err == nil || access.IsRefusal(err) || errors.Is(err, errProofMismatch)) {
		p.failedProofs.Set(key, now)
		return api.ErrRegistryDenied
	}
	return err
}

func (p *Puller) proveWithRegistry(
	ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor,
) error {
	if who.IsOutsider() && p.isFromMirror(blob.Digest) {
		return p.proveMirrored(ctx, who, ref, blob)
	}
	if pulled.IsDocument(blob) {
		return p.proveDocument(ctx, who, ref)
	}
	err := p.shareProof(ctx, who, ref, func(ctx context.Context) error { return p.proveBySample(ctx, who, ref, blob) })
	if errors.Is(err, errNoSample) {
		return p.proveByDownload(ctx, who, ref, blob)
	}
	return err
}

// proveDocument adds an origin for the stored manifest or index ref.Digest. It downloads that only if it must.
func (p *Puller) proveDocument(ctx context.Context, who access.Requester, ref upstream.Ref) error {
	if err := p.confirmOpen(ctx, who, ref); !errors.Is(err, errNoSample) {
		return err
	}
	doc, err := p.requestDocument(upstream.Promptly(ctx), who, ref)
	p.addOrigin(ref.Digest, doc.origin)
	return err
}

// pruneOrigins forgets the origins of blobs that have no file any more.
func (p *Puller) pruneOrigins() {
	err := p.origins.Prune(func(d digest.Digest, forget func()) {
		unlock, ok := p.deps.Transfers.BlobLock.TryLock(d.String())
		if !ok {
			return
		}
		defer unlock()
		if p.deps.Content.InOverflow(d) {
			return
		}
		_, partialErr := os.Stat(p.deps.Blobs.Partial(d))
		if _, err := p.deps.Layers.Stat(d); api.IsNotFound(err) && errors.Is(partialErr, fs.ErrNotExist) {
			forget()
		}
	})
	if err != nil {
		p.log.Warn("cannot forget the origins of deleted blobs", "err", err)
	}
}
