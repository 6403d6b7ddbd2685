package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// In this file, ref names a manifest or index by its digest and by the repository that is said to have it.

const (
	// acceptanceTTL is how long an accepted manifest needs no further check. That covers the other requests of a pull
	// if the acceptance is not saved, as in an outage or on a full disk.
	acceptanceTTL = time.Minute
	// maxSharesSearched limits the log entries that are read to find a trusted share of one image.
	maxSharesSearched = 1000
)

// CheckRepository returns nil if the manifest or index ref.Digest may be served, fetched or signed under the name of
// ref's repository. A digest proves the content, but anybody can put any name in front of it.
//
// It sends no request if the records show that the repository has the manifest. Otherwise it asks the registry, with
// one HEAD on behalf of who, and saves the answer. While the registry cannot answer, the word of a neighbour or of a
// trusted share counts instead, unless the registry has said no before. It is asked again when it is back.
func (p *Puller) CheckRepository(ctx context.Context, who access.Requester, ref upstream.Ref) error {
	ref.Tag = ""
	if p.isInRepository(ctx, ref) {
		return nil
	}
	if who.Approved { // the registry has just answered a HEAD
		return p.confirmStored(ref)
	}
	unlock, err := p.documentLocks.Lock(ctx, ref.String())
	if err != nil {
		return err
	}
	defer unlock()
	if p.isAccepted(ref) { // by a concurrent request
		return nil
	}

	isVouched, isAbsent := false, p.isAbsent(ref)
	findVoucher := func(ctx context.Context) bool {
		if !isVouched && !isAbsent {
			isVouched = p.hasVoucher(ref) || p.isAtNeighbour(ctx, who, ref)
		}
		return isVouched
	}
	isDown, err := p.askRepository(upstream.Promptly(ctx), who, ref, findVoucher)
	if isDown {
		findVoucher(ctx)
	}
	if isDown && !isVouched && !upstream.IsAway(err) { // now it is worth waiting for retries
		isDown, err = p.askRepository(ctx, who, ref, findVoucher)
	}
	switch {
	case err == nil, !isDown:
		return p.recordAnswer(ref, err)
	case isVouched:
		p.accept(ref, whileDown)
		return nil
	case p.deps.Registries == nil:
		return api.ErrOffline
	}
	return fmt.Errorf("%w; so it is unknown whether %s has this image, and no neighbour or trusted share has it",
		err, ref.Name())
}

// confirmRepository is [Puller.CheckRepository] for a signature, which outlasts an outage. It takes no voucher's word,
// because a neighbour knows only that it has the digest, and not under which name.
func (p *Puller) confirmRepository(ctx context.Context, ref upstream.Ref) error {
	ref.Tag = ""
	if p.isConfirmed(ctx, ref, p.withIndexes(ref)) {
		return nil
	}
	isDown, err := p.askRepository(ctx, access.As(access.Local), ref, func(context.Context) bool { return false })
	if isDown {
		return fmt.Errorf("%w; so it is unknown whether %s has this image", err, ref.Name())
	}
	return p.recordAnswer(ref, err)
}

// recordAnswer saves err, the registry's decision on ref, and returns it.
func (p *Puller) recordAnswer(ref upstream.Ref, err error) error {
	if err == nil {
		return p.confirmStored(ref)
	}
	if errors.Is(err, api.ErrNotFound) {
		p.saveAnswer(ref, false)
	}
	return err
}

// ServesInOutage reports whether [Puller.CheckRepository] would accept ref without the registry and other nodes.
func (p *Puller) ServesInOutage(ctx context.Context, ref upstream.Ref) bool {
	ref.Tag = ""
	return p.isInRepository(ctx, ref) || (!p.isAbsent(ref) && p.hasVoucher(ref))
}

// askRepository sends a HEAD request for ref. It stops waiting for a silent registry once hasFallback returns true.
// isDown means that err is no decision of the registry.
func (p *Puller) askRepository(
	ctx context.Context, who access.Requester, ref upstream.Ref, hasFallback func(context.Context) bool,
) (isDown bool, err error) {
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	asking, stop := cancelWhen(asking, tags.ErrRegistrySilent, p.deps.Tags.Patience(ref), hasFallback)
	sentAt := time.Now()
	err = p.deps.Client.checkManifest(asking, who, ref)
	stop()
	if err != nil && ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	if err != nil {
		err = api.UpstreamError(wrapTimeout(asking, err))
	}
	isDown = p.deps.Registries == nil || p.deps.Tags.RecordAnswer(ctx, who, ref, sentAt, err)
	return isDown, err
}

// isInRepository reports whether the manifest, or an index that lists it, is confirmed or was recently accepted.
func (p *Puller) isInRepository(ctx context.Context, ref upstream.Ref) bool {
	if p.cameFromRepository(ref) { // the usual case needs no database
		return true
	}
	all := p.withIndexes(ref)
	isAccepted := func(d digest.Digest) bool { return p.isAccepted(access.WithDigest(ref, d)) }
	return slices.ContainsFunc(all, isAccepted) || p.isConfirmed(ctx, ref, all)
}

// isConfirmed reports whether the records show that ref's repository has one of all. The record of a pulled image does
// not show that by itself, because earlier versions wrote it for any digest.
func (p *Puller) isConfirmed(ctx context.Context, ref upstream.Ref, all []digest.Digest) bool {
	isKnown := func(d digest.Digest) bool {
		at := access.WithDigest(ref, d)
		return p.cameFromRepository(at) || p.deps.Pulled.IsConfirmed(at.Name(), d) ||
			p.IsImported(ctx, at, d) || p.isListedReferrer(at)
	}
	if slices.ContainsFunc(all, isKnown) {
		return true
	}
	// Only the registry, members and sticks supply cached tags.
	for _, rec := range p.deps.Tags.CachedTags(ref.Repository() + ":") {
		if slices.Contains(all, rec.Root.Digest) {
			return true
		}
	}
	return false
}

// withIndexes returns ref.Digest and the indexes above it that were pulled under ref's name.
func (p *Puller) withIndexes(ref upstream.Ref) []digest.Digest {
	all := []digest.Digest{ref.Digest}
	for i := 0; i < len(all); i++ {
		for _, index := range p.deps.Pulled.IndexesWith(ref.Name(), all[i]) {
			if !slices.Contains(all, index) {
				all = append(all, index)
			}
		}
	}
	return all
}

// cameFromRepository reports whether ref's repository has sent the manifest: to this node, to a member, or to the node
// that wrote a stick. Its mirrors and redirects count as the repository.
func (p *Puller) cameFromRepository(ref upstream.Ref) bool {
	return slices.ContainsFunc(p.origins.Of(ref.Digest), func(o access.Origin) bool {
		isOwnAnswer := o.IsConfirmed() || (o.Source == access.FromRedirect && !o.IsRefused())
		return isOwnAnswer && o.Repository == ref.Repository()
	})
}

// isListedReferrer reports whether ref's repository has listed the stored manifest among the referrers of its subject.
// The subject alone proves nothing, because any manifest can name it.
func (p *Puller) isListedReferrer(ref upstream.Ref) bool {
	b, err := p.deps.Content.ReadBlob(ref.Digest, image.MaxManifest)
	if err != nil {
		return false
	}
	doc, err := image.Parse("", b)
	if err != nil || doc.Subject == nil {
		return false
	}
	list := p.deps.Pulled.Referrers(access.WithDigest(ref, doc.Subject.Digest)).List
	return list != nil && slices.Contains(pulled.Digests(list.Manifests), ref.Digest)
}

// hasVoucher reports whether the records have evidence for ref, or for an index that lists it, that counts only in an
// outage. That is a trusted share in ref's repository. It is also an origin there other than the swarm, such as a
// neighbour. A registry's, member's or neighbour's copy from elsewhere counts if it was served under this name before.
func (p *Puller) hasVoucher(ref upstream.Ref) bool {
	isTrusted := func(s authorlog.Sharer) bool { return s.Trusted && s.Registry+"/"+s.Repo == ref.Repository() }
	return slices.ContainsFunc(p.withIndexes(ref), func(d digest.Digest) bool {
		wasServed := p.deps.Pulled.IsRecorded(ref.Name(), d)
		isNearby := func(o access.Origin) bool {
			if o.Repository == ref.Repository() {
				return o.Source != access.FromSwarm
			}
			return wasServed && (o.IsConfirmed() || o.Source == access.FromNeighbour)
		}
		if slices.ContainsFunc(p.origins.Of(d), isNearby) {
			return true
		}
		sharers, err := p.deps.Catalog.Shares.Names(d.String(), maxSharesSearched)
		if err != nil {
			p.log.Warn("cannot read the shares of an image", "digest", d, "err", err)
		}
		return slices.ContainsFunc(sharers, isTrusted)
	})
}

// isAbsent reports whether the registry has said that ref's repository lacks the manifest, or an index that lists it.
func (p *Puller) isAbsent(ref upstream.Ref) bool {
	return slices.ContainsFunc(p.withIndexes(ref), func(d digest.Digest) bool { return p.deps.Pulled.IsAbsent(ref.Name(), d) })
}

// isAtNeighbour reports whether a neighbour sends the manifest. A member that got it from the swarm does not count.
func (p *Puller) isAtNeighbour(ctx context.Context, who access.Requester, ref upstream.Ref) bool {
	blob := image.Descriptor{MediaType: image.MediaTypeDockerManifest, Digest: ref.Digest}
	want := p.deps.Site.Want(blob, p.termsFor(who, ref, blob), nil).Withdraw() // nobody may wait for this node
	want.SetUpstreamDown(true)
	want.AskAll()
	b, origin := want.DownloadDocument(ctx)
	return b != nil && origin.Source != access.FromSwarm
}

// addResolved records the image to which tag ref has resolved.
func (p *Puller) addResolved(ref upstream.Ref, got transfers.Pulled) error {
	ref = access.WithDigest(ref, got.Root.Digest)
	if got.People == nil {
		return p.addConfirmed(ref, got.Root)
	}
	p.accept(ref, whileDown) // only trusted shares have answered
	return p.deps.Pulled.Add(ref.Name(), got.Root)
}

// confirmStored records that ref's repository has the manifest, unless that is not stored.
func (p *Puller) confirmStored(ref upstream.Ref) error {
	root := p.describe(ref.Digest)
	if !pulled.IsDocument(root) {
		return nil
	}
	return p.addConfirmed(ref, root)
}

// addConfirmed records the stored manifest or index root as an image that ref's repository has. It adds no origin: a
// registry can claim to have any digest, so its word lets nobody read the bytes.
func (p *Puller) addConfirmed(ref upstream.Ref, root image.Descriptor) error {
	if err := p.deps.Pulled.Add(ref.Name(), root); err != nil || p.cameFromRepository(ref) {
		return err
	}
	p.accept(ref, always)
	p.saveAnswer(ref, true)
	return nil
}

func (p *Puller) saveAnswer(ref upstream.Ref, has bool) {
	if err := p.deps.Pulled.SetAnswer(ref.Name(), ref.Digest, has); err != nil {
		p.log.Warn("cannot save whether a repository has an image", "ref", ref, "err", api.SpaceError(err))
	}
}

// An acceptance is a recent result of [Puller.CheckRepository].
type acceptance struct {
	at    time.Time
	holds validity
}

type validity int

const (
	always    validity = iota // the registry has confirmed the manifest
	whileDown                 // others have vouched for it, which counts only while the registry is unreachable
)

func (p *Puller) accept(ref upstream.Ref, holds validity) {
	p.accepted.Set(acceptanceKey(ref), acceptance{time.Now(), holds})
}

func (p *Puller) isAccepted(ref upstream.Ref) bool {
	a, ok := p.accepted.Get(acceptanceKey(ref))
	return ok && time.Since(a.at) < acceptanceTTL && (a.holds == always || p.isUnreachable(ref))
}

func acceptanceKey(ref upstream.Ref) string { return ref.Repository() + "@" + ref.Digest.String() }
