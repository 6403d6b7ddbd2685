package tags

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// An Obstacle is why a member's pull would fail in an outage, even if the image is cached.
type Obstacle string

// The reasons why a member's pull would fail in an outage, even if the image is cached.
const (
	NeedsLogin Obstacle = "login"
	Refused    Obstacle = "refused" // by the registry
	Deleted    Obstacle = "deleted"
	OtherImage Obstacle = "other" // the member has a newer answer, or does not accept the offer
	Blocked    Obstacle = "blocked"
)

// An Offer is what a member would tell the others about a tag in an outage.
type Offer struct {
	Digest     digest.Digest `json:"digest,omitempty"`
	Refusal    Obstacle      `json:"refusal,omitempty"`
	Age        time.Duration `json:"age,omitempty"`
	Waived     bool          `json:"waived,omitempty"`
	Unverified bool          `json:"unverified,omitempty"`
	Alias      string        `json:"alias,omitempty"`
	Direct     bool          `json:"direct,omitempty"` // the registry itself has answered, despite Alias
	// Mirror means that Digest is the answer of a passed-on mirror. ForOutsiders is then the offer for served machines,
	// or nil.
	Mirror       bool   `json:"mirror,omitempty"`
	ForOutsiders *Offer `json:"outsiders,omitempty"`
}

// BestForOutsiders returns the image that machines without a node would get for a tag in an outage, or "". offers are
// the answers that the members would give about that tag.
func BestForOutsiders(offers []Offer) digest.Digest {
	var best *pulled.TagRecord
	for _, o := range offers {
		if o.ForOutsiders != nil {
			o = *o.ForOutsiders
		} else if o.Mirror {
			continue
		}
		rec := pulled.TagRecord{Root: image.Descriptor{Digest: o.Digest}, Checked: time.Time{}.Add(-o.Age), FromMirror: o.Mirror}
		isKnown := o.Digest != "" || o.Refusal != ""
		if isKnown && !o.Waived && rec.Outranks(best) {
			best = &rec // a refusal has no digest
		}
	}
	if best == nil {
		return ""
	}
	return best.Root.Digest
}

// Whole lists the platforms of an image for which all blobs are available. An artifact has the platform "".
type Whole []string

// An Outlook is what one member would do about an image in an outage.
type Outlook struct {
	ToMembers Whole    `json:"members,omitempty"`  // the platforms that it sends to members without a permit
	ToClients Whole    `json:"clients,omitempty"`  // the platforms that its clients get from its own cache
	Waived    bool     `json:"waived,omitempty"`   // it sends ToMembers only under a waiver
	Obstacle  Obstacle `json:"obstacle,omitempty"` // why its clients would fail even with other members' help
	// NeedsOffer means that it gets the tag only from another member.
	NeedsOffer bool `json:"needs_offer,omitempty"`
	// NoWaivers means that its clients get nothing under a waiver.
	NoWaivers bool `json:"no_waivers,omitempty"`
	// Unconfirmed means that it has the image, but does not know that the named repository has it.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// Withheld lists the platforms in ToMembers that the member does not know to be public. Served machines, which have
	// no node of their own, cannot get them.
	Withheld Whole `json:"withheld,omitempty"`
	// Lacks has the positions in the image's index whose manifest or config the member lacks. It is nil if the member
	// has no whole platform.
	Lacks []int `json:"lacks,omitzero"`
}

// storedImages knows which platforms of an image the cache has completely.
type storedImages interface {
	WholePlatforms(who access.Requester, repository string, d digest.Digest) (platforms []string, lacks []int)
}

// A dryPuller makes the access checks of a pull by digest with the Resolver and Waivers of a dry run. mirror.Puller
// implements it.
type dryPuller interface {
	DryRun(context.Context, access.Requester, upstream.Ref, *Resolver, *Waivers) (_ access.Requester, asksMembers bool, _ error)
	ServesInOutage(context.Context, upstream.Ref) bool
}

// A Forecaster predicts how this node would answer pulls in an outage, by a dry run of the code that serves them. It
// sends no request and changes nothing. It assumes that there is no approval or permit, because those expire, and a new
// token or machine has none.
type Forecaster struct {
	tags    *Resolver
	puller  dryPuller
	cache   storedImages
	clients access.Role
}

// NewForecaster returns a Forecaster for a node whose registry's clients have the given role.
func NewForecaster(tags *Resolver, puller dryPuller, cache storedImages, clients access.Role) *Forecaster {
	return &Forecaster{tags, puller, cache, clients}
}

// Offer returns what this node would tell other members about tag ref in an outage: an image, a refusal or a deletion.
// It is zero if the node would tell them nothing.
func (f *Forecaster) Offer(ctx context.Context, ref upstream.Ref) Offer {
	a := f.tags.answerForMember(ctx, ref, false)
	if private := f.tags.waivedAnswer(ref); a.Root == nil && private.isKnown() {
		a = private
	}
	o := Offer{Age: a.age(), Waived: a.Waived, Unverified: a.isKnown() && f.tags.isUnverified(ref)}
	if a.Root != nil {
		o.Digest, o.Alias = a.Root.Digest, f.tags.alias(ref)
		o.Direct = o.Alias != "" && f.tags.isDirect(ref, f.tags.answerFor(ref).Image)
		o.Mirror = a.Mirror
	} else if a.isKnown() {
		o.Refusal = obstacleOf(&refusal{Missing: a.Missing})
	}
	if public := f.tags.outsidersResponse(ref, true); public != nil {
		o.ForOutsiders = &Offer{Age: public.age(), Mirror: public.Mirror}
		if public.Root != nil {
			o.ForOutsiders.Digest = public.Root.Digest
		} else {
			o.ForOutsiders.Refusal = obstacleOf(&refusal{Missing: public.Missing})
		}
	}
	return o
}

// Newest returns the newest image that this node knows for tag ref, or "". It may be private.
func (f *Forecaster) Newest(ref upstream.Ref) digest.Digest {
	if last := f.tags.memory.get(canonicalTag(ref)).Image; last != nil {
		return last.Root.Digest
	}
	return ""
}

// Outlook predicts what this node would do in an outage about a pull of ref, which should yield image d. If ref is a
// tag, offer is the newest offer for it among the site's members.
func (f *Forecaster) Outlook(ctx context.Context, ref upstream.Ref, d digest.Digest, offer Offer) Outlook {
	waivers, byDigest := f.tags.deps.Waivers, access.WithDigest(ref, d)
	if waivers.deps.Pulled.BlockOf(ref.Name(), d) != nil {
		return Outlook{Obstacle: Blocked}
	}
	o := Outlook{NoWaivers: f.clients != access.Local || waivers.isForbidden(byDigest)}
	o.ToMembers, o.Lacks = f.cache.WholePlatforms(access.As(access.Member), "", d)
	if o.ToMembers == nil && waivers.Cover(access.Member, byDigest) {
		waived := access.Requester{Role: access.Member, Waived: true}
		o.ToMembers, o.Lacks = f.cache.WholePlatforms(waived, ref.Repository(), d)
		o.Waived = o.ToMembers != nil
	}
	if o.ToMembers != nil && !o.Waived {
		public, _ := f.cache.WholePlatforms(access.As(access.Served), ref.Repository(), d)
		o.Withheld = slices.DeleteFunc(slices.Clone(o.ToMembers), func(p string) bool { return slices.Contains(public, p) })
	}

	dry, who := f.tags.dryRun(ref, offer), access.As(f.clients)
	defer dry.queries.StopAll()
	if ref.Digest == "" {
		got, err := dry.resolve(ctx, who, ref)
		if err != nil {
			o.Obstacle = dry.explain(who, byDigest, err, offer.Digest == d && !offer.Waived)
			return o
		}
		if got.Root.Digest != d {
			o.Obstacle = OtherImage
			return o
		}
		o.NeedsOffer = f.Newest(ref) != d
	}
	who, asksMembers, err := f.puller.DryRun(ctx, who, byDigest, dry, dry.deps.Waivers)
	if err != nil {
		o.Obstacle = dry.explain(who, byDigest, err, false)
		return o
	}
	if !asksMembers {
		o.Obstacle = NeedsLogin
	}
	var lacks []int
	if o.ToClients, lacks = f.cache.WholePlatforms(who, ref.Repository(), d); o.Lacks == nil {
		o.Lacks = lacks
	}
	isHeldByDigest := ref.Digest != "" && o.ToClients != nil
	if isHeldByDigest && !f.puller.ServesInOutage(ctx, byDigest) {
		return Outlook{Obstacle: o.Obstacle, NoWaivers: o.NoWaivers, Unconfirmed: true}
	}
	return o
}

// explain returns the obstacle that describes err, with which a dry run for the image ref.Digest has failed. isOffered
// means that a member would tell the tag without a waiver.
func (ts *Resolver) explain(who access.Requester, ref upstream.Ref, err error, isOffered bool) Obstacle {
	isRestricted := ts.deps.Restricted.Has(ref)
	switch {
	case isRestricted && ts.deps.Waivers.isForbidden(ref):
		return Refused
	case isRestricted && !ts.deps.Waivers.Concern(who, ref):
		return NeedsLogin
	case errors.Is(err, api.ErrRegistryNotFound):
		return Deleted
	case errors.Is(err, api.ErrRegistryDenied):
		return Refused
	case isOffered && ts.mayQueryMembers(ref):
		return OtherImage
	}
	return NeedsLogin
}

func obstacleOf(r *refusal) Obstacle {
	if r.Missing {
		return Deleted
	}
	return Refused
}
