package mirror

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/cache/site"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// Neighbours and guests cannot make the node ask a registry, and in an outage nobody can. So the node proves stored
// blobs ahead of their requests.

const (
	// proofRetry is the least time between two background proofs of a blob that its registry has answered.
	proofRetry = time.Hour
	// upkeepInterval is how often Run looks for work, and proofPause its pause between two images.
	upkeepInterval = time.Minute
	proofPause     = 100 * time.Millisecond
	// pruneInterval is how often the origins of deleted blobs are forgotten.
	pruneInterval = time.Hour
)

// Run does periodic upkeep until ctx ends. It proves the blobs that came from earlier versions, mere neighbours or
// passed-on mirrors, and deletes expired records.
func (p *Puller) Run(ctx context.Context) {
	var pruned time.Time
	// The first round assumes a neighbour, because none has connected yet.
	for audience := p.audience(true); ctx.Err() == nil; audience = p.audience(p.deps.Site.HasMereNeighbours()) {
		p.wasAlone.Store(p.isAlone())
		p.unchecked.Store(new(p.proveHearsay(ctx, audience)))
		if p.deps.ServesOthers || p.deps.Site.HasMembers(site.AllNeighbours) { // mere neighbours get no tags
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

// audience returns the least trusted requester that may ask this node for public images.
func (p *Puller) audience(hasMereNeighbours bool) access.Requester {
	switch {
	case p.deps.ServesOthers:
		return access.As(access.Guest)
	case hasMereNeighbours:
		return access.Requester{Role: access.Neighbour, SameMachine: true}
	}
	return access.As(access.User) // gets what a member without a permit does
}

// proveHearsay proves the images with blobs that may be public, but are withheld from audience. It returns the
// registries that have not answered.
func (p *Puller) proveHearsay(ctx context.Context, audience access.Requester) (silent []string) {
	repositories := map[string]access.Requester{} // for whom to prove each
	withheld, isAlone := map[digest.Digest]bool{}, p.isAlone()
	for d, origins := range p.origins.All() {
		for _, o := range origins {
			who, isKnown := repositories[o.Repository]
			switch {
			case o.IsFromMirror() && !isAlone && p.checkPauses[o.Host()].isOver():
				who = access.As(access.Guest) // a member may serve anybody
			case o.Source == access.FromOldMark:
				who = p.audience(true) // users get it already, but the mark may be false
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
	defer p.pauseChecks(hasAnswered)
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

// Unchecked returns the registries whose answer is needed before others can get some of their cached images.
func (p *Puller) Unchecked() []string { return *cmp.Or(p.unchecked.Load(), new([]string)) }

// proveLater starts proofs for a pulled blob, and for the stored layers that it lists. Clients skip the
// layers that they have, and may need them in an outage.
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

// proveIfMirrored is proveLater for a manifest or index that only a passed-on mirror has sent. No client may ever
// request it: pins, fetches and up-to-date pulls do not.
func (p *Puller) proveIfMirrored(who access.Requester, ref upstream.Ref, document image.Descriptor) {
	if p.deps.Client.IsOnlyFromMirror(ref, document.Digest) {
		p.proveLater(who, ref, document)
	}
}

// isPrivateToMirror reports whether a passed-on mirror has sent blob d, and the registry has refused it to who.
func (p *Puller) isPrivateToMirror(who access.Requester, ref upstream.Ref, d digest.Digest) bool {
	_, hasFailed := p.failedProofs.Get(access.RequestKey(who, access.WithDigest(ref, d)))
	return hasFailed && p.deps.Client.IsOnlyFromMirror(ref, d)
}

func (p *Puller) isInOpenImage(ctx context.Context, ref upstream.Ref) bool {
	return slices.ContainsFunc(p.deps.Pulled.ManifestsWith(ref.Name(), ref.Digest), func(m image.Descriptor) bool {
		return p.MayRead(ctx, access.As(access.User), ref, m.Digest)
	})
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

// proveOnce gives a stored blob an origin that allows who, unless it has one, or the registry has lately refused.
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
	if at, ok := p.failedProofs.Get(key); ok && now.Sub(at).Abs() < proofRetry ||
		!who.Identity().Node && p.deps.Client.IsKnownPrivate(ref) {
		return upstream.ErrDenied
	}
	if p.isUnreachable(ref) {
		return upstream.ErrUnreachable
	}
	p.awaitCommit(ctx, blob.Digest)
	if p.approveStored(ctx, who, ref, accessKind(blob)); isProven() {
		return nil
	}
	err := p.proveWithRegistry(ctx, who, ref, blob)
	if !isProven() && (err == nil || access.IsRefusal(err) || errors.Is(err, errProofMismatch)) {
		p.failedProofs.Set(key, now)
		return upstream.ErrDenied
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
		if _, err := p.deps.Layers.Stat(d); errdefs.IsNotFound(err) && errors.Is(partialErr, fs.ErrNotExist) {
			forget()
		}
	})
	if err != nil {
		p.log.Warn("cannot forget the origins of deleted blobs", "err", err)
	}
}
