package mirror

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// permitKey is the database key prefix of permits. A permit records that a registry served a manifest to a login.
// Permits let members exchange images that require a login.
//
// A member that wants a private layer first requests the layer's manifest with its own login. It sends the resulting
// permit to each member that it asks for the layer. These then serve it that one blob, if they got it from the same
// repository. Otherwise they ask for a [site.Sample]. A manifest can list any layer, so before the downloader accepts
// their bytes, it confirms the permit: the registry must serve it one byte of the layer.
//
// While the registry is unreachable, a permit stays valid for [site.Config.LoginValid], unless a refusal has withdrawn
// it. Permits are stored in the bucket store.Upstream:
//
//	permit/HOST/REPO@sha256:…   -> when the registry served this manifest or index to this node's login
const permitKey = "permit/"

const (
	// permitTTL is how long a successful check that this node's login can read a manifest is reused before the
	// registry is asked again.
	permitTTL = 10 * time.Second
	// permitTimeout limits the access check for a manifest. byteProbeTimeout limits the one-byte request for a layer.
	permitTimeout    = 5 * time.Second
	byteProbeTimeout = 2 * time.Second
	// maxPermitRequests limits how many of the manifests that contain a layer are checked with the registry.
	maxPermitRequests = 3
	// maxPermits limits the cached results of checking that this node's registry login can read a layer.
	maxPermits = 10_000
)

// A permit records when a registry served a manifest or index to this node's login.
type permit struct {
	root digest.Digest
	at   time.Time
}

// blobAccess describes the blob for which a permit is needed.
type blobAccess struct {
	blob         image.Descriptor
	isDocument   bool
	upstreamDown bool // the registry is known to be unreachable
}

// termsFor returns what package site needs to ask neighbours for a blob of ref's repository on behalf of who: the
// origin that the blob will probably get, and functions that get a permit or a sample if the blob is private.
func (p *Puller) termsFor(who access.Requester, ref upstream.Ref, blob image.Descriptor) site.Terms {
	ref.Tag, ref.Digest = "", blob.Digest
	t := site.Terms{
		Expected:   access.Origin{Source: access.FromRegistry, Scope: access.Public, Repository: ref.Repository()},
		MayWaive:   who.Role == access.Local,
		TakeSample: func(ctx context.Context) (*site.Sample, error) { return p.takeSample(ctx, who, ref, blob) },
	}
	if (pulled.IsDocument(blob) && who.Identity().Node && p.deps.Client.IsKnownPrivate(ref)) ||
		(!pulled.IsDocument(blob) && p.deps.Client.expectsLogin(who, ref, blob.Digest)) {
		t.Expected = loginOrigin(who, ref)
	}
	t.Authorize = func(ctx context.Context, upstreamDown bool, scope site.Scope) (offer *site.Permit, ok bool) {
		q := blobAccess{blob, pulled.IsDocument(blob), upstreamDown || p.isUnreachable(ref)}
		switch {
		case p.deps.Registries == nil || p.deps.Registries.IsPrivate(ref):
			return nil, false
		case !p.deps.Site.HasMembers(scope):
			return nil, !t.Expected.NeedsLogin()
		case who.Login.IsFor(ref.Repository()) || who.Approved || p.deps.Restricted.Has(ref):
			offer = p.approvalPermit(ctx, who, ref, q)
		case p.usesNodePermits(who, ref) && (t.Expected.NeedsLogin() || q.upstreamDown):
			offer = p.offerPermit(ctx, ref, q)
		}
		hasFailed := scope == site.AllNeighbours || p.deps.Waivers.IsDown(ref)
		return offer, offer != nil || !q.isDocument || p.mayAskWithoutPermit(who, ref, t, hasFailed)
	}
	return t
}

// mayAskWithoutPermit reports whether members may be asked for the manifest or index with the terms t, although who
// has no permit. hasFailed means that the registry or the usual sources have failed.
func (p *Puller) mayAskWithoutPermit(who access.Requester, ref upstream.Ref, t site.Terms, hasFailed bool) bool {
	return !t.Expected.NeedsLogin() || (hasFailed && p.deps.Waivers.Concern(who, ref))
}

// approvalPermit returns a permit for the layer or config in q, for requests that need the registry's approval, such as
// those with a client's own login. It returns nil for an anonymous requester. The registry is asked only when the permit
// is confirmed, once a member has the blob. In an outage the approval is checked at once, and the result is nil without
// one.
func (p *Puller) approvalPermit(
	ctx context.Context, who access.Requester, ref upstream.Ref, q blobAccess,
) *site.Permit {
	if q.isDocument || !p.deps.Client.HasCredentials(who, ref) {
		return nil
	}
	offer := site.NewPermit(ref.Name(), ref.Digest, 0, loginOrigin(who, ref))
	confirm := func(ctx context.Context) *site.Permit {
		if err := p.deps.Tags.Approve(ctx, who, ref, access.ReadBlob, p.deps.Waivers.IsDown(ref)); err != nil {
			p.log.Debug("no permit for a blob behind a login", "ref", ref, "err", err)
			return nil
		}
		return offer
	}
	if q.upstreamDown {
		return confirm(ctx)
	}
	return offer.Pending(confirm)
}

// usesNodePermits reports whether who's requests for ref's blobs send members a permit that rests on this node's own
// login. Requests for restricted repositories do not; they use [Puller.approvalPermit].
func (p *Puller) usesNodePermits(who access.Requester, ref upstream.Ref) bool {
	return p.deps.Site.HasSecret() && access.IsNode(who, ref) && !p.deps.Restricted.Has(ref) && p.deps.Client.HasLogin(ref)
}

// offerPermit returns the permit to send to members for the blob in q, or nil unless the registry lets this node's
// login read a manifest with that blob. The one-byte check of the blob itself usually waits until the permit is
// confirmed. A document gets a permit only in an outage.
func (p *Puller) offerPermit(ctx context.Context, ref upstream.Ref, q blobAccess) *site.Permit {
	if q.isDocument && !q.upstreamDown {
		return nil // checking access costs as much as downloading the manifest
	}
	got, err := p.permitFor(ctx, ref, q)
	if err != nil {
		p.log.Debug("no permit for an image behind a login", "ref", ref, "digest", q.blob.Digest, "err", err)
		return nil
	}
	offer := site.NewPermit(ref.Name(), q.blob.Digest, p.permitAge(got), loginOrigin(access.As(access.Local), ref))
	confirm := func(ctx context.Context) *site.Permit {
		var isApproved bool
		var err error
		if !q.upstreamDown {
			isApproved, err = p.checkLayerAccess(ctx, ref, q.blob, got)
		}
		if err != nil || p.isWithdrawn(ref, q.blob.Digest) {
			p.log.Debug("no permit for a blob behind a login", "ref", ref, "digest", q.blob.Digest, "err", err)
			return nil
		}
		offer.IsOnlyListed = !isApproved
		return offer
	}
	if q.upstreamDown || p.isWithdrawn(ref, q.blob.Digest) {
		return confirm(ctx)
	}
	return offer.Pending(confirm)
}

var errNoPermit = errors.New("the registry has not recently granted this node access to the image")

// permitFor returns a recent record that the registry lets this node's login read the blob in q. If the registry is
// unreachable, it accepts an older record.
func (p *Puller) permitFor(ctx context.Context, ref upstream.Ref, q blobAccess) (permit, error) {
	candidates, unreachable := p.candidatePermits(ref, q), q.upstreamDown
	if len(candidates) == 0 {
		return permit{}, errNoPermit
	}
	if p.permitAge(candidates[0]) < permitTTL {
		return candidates[0], nil
	}
	for _, a := range candidates[:min(len(candidates), maxPermitRequests)] {
		if unreachable {
			break
		}
		ref.Tag, ref.Digest = "", a.root
		err := p.checkDocumentAccess(ctx, ref)
		switch {
		case err == nil:
			a.at = p.deps.Clock.Now()
			return a, p.savePermit(ref, a)
		case errors.Is(err, api.ErrRegistryNotFound): // another tag may have the same layer
			err = p.revokePermit(ref, a.root)
		case access.IsRefusal(err):
			return permit{}, errors.Join(err, p.revokePermit(ref, ""))
		default:
			unreachable, err = true, context.Cause(ctx)
		}
		if err != nil {
			return permit{}, err
		}
	}
	if unreachable && p.permitAge(candidates[0]) < p.deps.Site.LoginValid() {
		return candidates[0], nil
	}
	return permit{}, errNoPermit
}

// candidatePermits returns the records of registry access that could cover the blob in q, newest first. For a layer,
// there is one for each manifest that contains it; for a manifest or index, one for the blob itself. Each records when
// the registry last served that manifest, or its parent index, to this node's login.
func (p *Puller) candidatePermits(ref upstream.Ref, q blobAccess) (all []permit) {
	add := func(root digest.Digest) {
		a := permit{root, p.permittedAt(ref, root)}
		for _, index := range p.deps.Pulled.IndexesWith(ref.Name(), root) {
			if at := p.permittedAt(ref, index); at.After(a.at) {
				a.at = at
			}
		}
		all = append(all, a)
	}
	if q.isDocument {
		add(q.blob.Digest)
		return all
	}
	for _, m := range p.deps.Pulled.ManifestsWith(ref.Name(), q.blob.Digest) {
		add(m.Digest)
	}
	slices.SortStableFunc(all, func(a, b permit) int { return b.at.Compare(a.at) })
	return all
}

// permitAge returns how long ago the registry granted the access recorded in a. A record dated in the future counts as
// expired, because the clock was set back.
func (p *Puller) permitAge(a permit) time.Duration {
	age := p.deps.Clock.Now().Sub(a.at)
	if age < -time.Minute {
		return 1 << 62
	}
	return max(age, 0)
}

// checkDocumentAccess checks that the registry currently serves a manifest or index to this node's login.
func (p *Puller) checkDocumentAccess(ctx context.Context, ref upstream.Ref) error {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), permitTimeout)
	defer cancel()
	registry := p.deps.Registries.As(login.Identity{Node: true}, nil)
	d, err := registry.Head(ctx, ref)
	if err == nil && d == "" { // HEAD was inconclusive, which may hide a refusal
		_, _, err = registry.Manifest(ctx, ref)
	}
	return err
}

// checkLayerAccess requests one byte to check that the registry serves the layer blob to this node. The parameter a is
// the permit for the layer's manifest, and a success is reused for calls with the same permit. A refusal is an error.
// If the registry fails otherwise, the layer is not approved, but there is no error.
func (p *Puller) checkLayerAccess(
	ctx context.Context, ref upstream.Ref, blob image.Descriptor, a permit,
) (isApproved bool, _ error) {
	key := ref.Name() + "@" + a.root.String() + " " + blob.Digest.String() + " " + a.at.String()
	if _, known := p.probedLayers.Get(key); (known && !p.isWithdrawn(ref, blob.Digest)) || blob.Size == 0 {
		return known, nil
	}
	asking, cancel := context.WithTimeout(ctx, byteProbeTimeout)
	defer cancel()
	body, _, err := p.requestBlob(asking, access.As(access.Local), ref, blob.Digest, 0, 1)
	if access.IsRefusal(err) {
		return false, err
	}
	if err != nil {
		return false, context.Cause(ctx) // the registry served the manifest, so assume that it is just busy
	}
	_ = body.Close() // only access mattered
	p.probedLayers.Set(key, struct{}{})
	return true, nil
}
