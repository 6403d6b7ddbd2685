package mirror

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Images behind a login, as the members of a site give them to each other:
//
// A member that wants a layer asks the registry for the manifest around it, with its own login, and
// for a byte of the layer. That the registry gives both is its permit. It shows the permit to all
// members, with the manifest. They then give it what the manifest names, as far as they have it from
// the same registry themselves.
//
// While the registry cannot be asked, a permit serves that is not older than [Config.LoginValid],
// unless a refusal has withdrawn it.
// Permits stand in the bucket store.Upstream:
//
//	permit/HOST/REPO@sha256:…   -> when the registry gave this document to this node's login
const permitKey = "permit/"

const (
	// permitTTL is how long a permit counts without another question.
	permitTTL = 10 * time.Second
	// permitTimeout bounds that question, and byteProbeTimeout the one for a byte.
	permitTimeout    = 5 * time.Second
	byteProbeTimeout = 2 * time.Second
	// maxPermitRequests bounds the manifests around one layer that a registry is asked for.
	maxPermitRequests = 3
	// maxPermits bounds those kept.
	maxPermits = 10_000
	// visibilityWait is how long a pull waits to hear whether everybody may have something.
	visibilityWait = time.Second
)

// permit says that a registry gave a document to this node's own login.
type permit struct {
	root digest.Digest
	at   time.Time
}

// loginVisibility is the openness of a repository for which this node has a login.
func (p *Puller) loginVisibility(ref upstream.Ref) *Visibility {
	o := NewVisibility()
	o.host = hostOf(ref)
	o.authorize = func(ctx context.Context, q blobAccess) bool {
		members := p.deps.Site.Members()
		if len(members) == 0 {
			return o.MayQuery()
		}
		soon := visibilityWait
		if q.upstreamDown = q.upstreamDown || p.isUnreachable(ref); q.upstreamDown {
			soon = 0
		}
		if to := o.wait(ctx, soon); to == AudiencePublic || to == AudienceIntranet {
			return true
		}
		return p.presentPermit(ctx, ref, q, members) || o.MayQuery() && !p.isWithdrawn(ref, q.blob.Digest)
	}
	return o
}

// needsLogin reports whether this node has a login for a registry, and is in a site that may share what it gives.
func (p *Puller) needsLogin(ref upstream.Ref) bool {
	u, ok := p.deps.Upstream.(visibilityUpstream)
	return ok && p.deps.Site.HasSecret() && u.HasLogin(ref)
}

// presentPermit has members know that this node may have a blob, if its registry says so.
func (p *Puller) presentPermit(ctx context.Context, ref upstream.Ref, q blobAccess, members []peer.ID) bool {
	if q.isDocument && !q.upstreamDown {
		return false // the registry answers by giving it
	}
	got, err := p.permitFor(ctx, ref, q)
	if err == nil && !q.upstreamDown {
		err = p.checkLayerAccess(ctx, ref, q.blob, got)
	}
	if err == nil && p.isWithdrawn(ref, q.blob.Digest) {
		err = errNoPermit
	}
	if err != nil {
		p.log.Debug("no permit for an image behind a login", "ref", ref, "digest", q.blob.Digest, "err", err)
		return false
	}
	shown := permitMessage{Name: ref.Name(), Digest: got.root, Age: p.permitAge(got).Milliseconds()}
	if doc, err := p.deps.Seeder.ReadBlob(got.root, maxPermitDocument); err == nil { // else members may have it
		shown.Document = doc
	}
	p.deps.Site.sendPermit(ctx, shown, members)
	return true
}

var errNoPermit = errors.New("the registry did not give the image to this node's login of late")

// permitFor finds a permit for a blob: a new one, or while the registry cannot be asked one that is old.
func (p *Puller) permitFor(ctx context.Context, ref upstream.Ref, q blobAccess) (permit, error) {
	around, away := p.candidatePermits(ref, q), q.upstreamDown
	if len(around) == 0 {
		return permit{}, errNoPermit
	}
	if p.permitAge(around[0]) < permitTTL {
		return around[0], nil
	}
	for _, a := range around[:min(len(around), maxPermitRequests)] {
		if away {
			break
		}
		ref.Tag, ref.Digest = "", a.root
		err := p.checkDocumentAccess(ctx, ref)
		switch {
		case err == nil:
			a.at = p.deps.Clock.Now()
			return a, p.savePermit(ref, a)
		case errors.Is(err, upstream.ErrNotFound): // another tag may have the same layer
			err = p.revokePermit(ref, a.root)
		case isRefusal(err):
			return permit{}, errors.Join(err, p.revokePermit(ref, ""))
		default:
			away, err = true, context.Cause(ctx)
		}
		if err != nil {
			return permit{}, err
		}
	}
	if away && p.permitAge(around[0]) < p.deps.Site.cfg.LoginValid {
		return around[0], nil
	}
	return permit{}, errNoPermit
}

// candidatePermits are the manifests around a layer, or a document itself, with the time when the registry
// gave each to this node's login, or an index that it is in: the newest first.
func (p *Puller) candidatePermits(ref upstream.Ref, q blobAccess) (all []permit) {
	kept := p.storedPermits(ref)
	add := func(root digest.Digest) {
		a := permit{root, kept[root]}
		for _, index := range p.deps.Grants.IndexesWith(ref.Name(), root) {
			if at := kept[index]; at.After(a.at) {
				a.at = at
			}
		}
		all = append(all, a)
	}
	if q.isDocument {
		add(q.blob.Digest)
		return all
	}
	for _, m := range p.deps.Grants.ManifestsWith(ref.Name(), q.blob.Digest) {
		add(m.Digest)
	}
	slices.SortStableFunc(all, func(a, b permit) int { return b.at.Compare(a.at) })
	return all
}

// permitAge is how old a permit is. One from the future is none: the clock went back.
func (p *Puller) permitAge(a permit) time.Duration {
	age := p.deps.Clock.Now().Sub(a.at)
	if age < -time.Minute {
		return 1 << 62
	}
	return max(age, 0)
}

// checkDocumentAccess finds out whether a registry gives a document to this node's login now.
func (p *Puller) checkDocumentAccess(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), permitTimeout)
	defer cancel()
	d, err := p.deps.Upstream.Head(ctx, ref)
	if err == nil && d == "" { // it says nothing, also where it refuses
		_, _, err = p.deps.Upstream.Manifest(ctx, ref)
	}
	return err
}

// checkLayerAccess finds out whether a registry gives a layer too, for each permit once.
func (p *Puller) checkLayerAccess(ctx context.Context, ref upstream.Ref, blob image.Descriptor, a permit) error {
	key := ref.Name() + "@" + a.root.String() + " " + blob.Digest.String() + " " + a.at.String()
	if _, known := p.probedLayers.Get(key); known && !p.isWithdrawn(ref, blob.Digest) || blob.Size == 0 {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, byteProbeTimeout)
	defer cancel()
	body, err := p.requestBlob(asking, ref, blob.Digest, 0, 1)
	if isRefusal(err) {
		return err
	}
	if err != nil {
		return context.Cause(ctx) // it gave the manifest, and has too much to do
	}
	_ = body.Close() // it was only to be had
	p.probedLayers.Set(key, struct{}{})
	return nil
}
