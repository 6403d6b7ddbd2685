package tags

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// The node's clients may get a tag from a passed-on mirror, while outsiders get it only from the registry. The mirror
// may lag, or hold a private image. So its answer must neither move the outsiders' tag back, nor take it away.
//
// While a tag's newest answer is a mirror's, the node therefore also keeps the registry's last answer, and outsiders
// get that. In the background it asks the registry whether it agrees with the mirror. If the registry has never
// answered, outsiders get the mirror's last image that is known to be public. If its last answer was a refusal or a
// deletion, that stands for outsiders, whatever a mirror says.

// tagHistory holds the image that outsiders get while a tag's newest answer came from a mirror.
type tagHistory struct {
	Before *pulled.TagRecord `json:"before,omitempty"`
}

// registryAnswer returns the registry's last image for the tag of a, or else a mirror's that is known to be public,
// or nil.
func (a answer) registryAnswer() *pulled.TagRecord {
	if a.Image != nil && !a.Image.FromMirror {
		return a.Image
	}
	return a.History.Before
}

// keepForOutsiders records rec as an image that outsiders may get, unless a has a better one. rec may be nil.
func (a *answer) keepForOutsiders(rec *pulled.TagRecord) {
	switch {
	case a.Image == nil || !a.Image.FromMirror:
		a.History.Before = nil
	case rec != nil && rec.Outranks(a.History.Before):
		a.History.Before = rec
	}
}

// updateWithdrawn maintains a.Withdrawn, the refusal that applies to outsiders. Call it before the new image rec clears
// a's other refusals. If rec came from a mirror, the current refusal is kept for outsiders. If the registry itself has
// served rec without a login since the refusal, Withdrawn is cleared.
func (a *answer) updateWithdrawn(rec pulled.TagRecord, now time.Time) {
	switch {
	case rec.FromMirror:
		a.Withdrawn = cmp.Or(a.refusalFor(false), a.Withdrawn)
	case rec.Anonymous && a.Withdrawn != nil && !isBetween(rec.Checked, a.Withdrawn.At, now):
		a.Withdrawn = nil
	}
}

// imageForOutsiders returns the image of a, the answer for tag ref, that outsiders may know, or nil.
func (ts *Resolver) imageForOutsiders(ref upstream.Ref, a answer) *pulled.TagRecord {
	if a.Image == nil || !a.Image.FromMirror {
		return a.Image
	}
	before := a.History.Before
	if before != nil && before.Alias != "" && before.Alias != ts.alias(ref) {
		before = nil
	}
	if a.Image.Outranks(before) && ts.isPublic(ref, *a.Image) {
		return a.Image
	}
	return before
}

// isLastFromMirror reports whether the newest image of any tag in repository came from a passed-on mirror.
func (ts *Resolver) isLastFromMirror(repository string) bool {
	last := ts.memory.get(repository).Image
	return last != nil && last.FromMirror
}

// isPublic reports whether outsiders may read the stored manifest of rec.
func (ts *Resolver) isPublic(ref upstream.Ref, rec pulled.TagRecord) bool {
	return ts.deps.Documents().MayRead(context.Background(), access.As(access.Served), ref, rec.Root.Digest) &&
		!ts.deps.Source.IsOnlyFromMirror(ref, rec.Root.Digest)
}

// changeImage applies f, which may replace the image, to the answer about tag ref, and reports whether that changed it.
// It first sets aside what outsiders get now, because only the Resolver can tell whether a mirror's image is public.
func (ts *Resolver) changeImage(ref upstream.Ref, f func(*answer)) bool {
	current := ts.imageForOutsiders(ref, ts.memory.get(canonicalTag(ref)))
	return ts.memory.change(canonicalTag(ref), func(a *answer) {
		a.keepForOutsiders(current)
		f(a)
	})
}

// confirmTimeout limits each request that asks a registry to confirm the image that a mirror has named for a tag.
const confirmTimeout = 10 * time.Second

// ConfirmMirrored asks the registries whether they agree with the public images that passed-on mirrors have named to
// this node. It sends one HEAD request for each image of a tag. It records the answer only if the registry names the
// same image. A different image would not have been downloaded, so recording it would leave outsiders with a tag that
// they cannot pull in an outage.
func (ts *Resolver) ConfirmMirrored(ctx context.Context) {
	who, isDown := access.As(access.Guest), map[string]bool{}
	for ref, rec := range ts.memory.unconfirmed() {
		host, key := access.HostOf(ref), canonicalTag(ref)+"@"+rec.Root.Digest.String()
		_, wasAsked := ts.askedTags.Get(key)
		if wasAsked || isDown[host] {
			continue
		}
		isPublic := ts.deps.Documents().MayRead(ctx, who, ref, rec.Root.Digest)
		if !isPublic || ts.IsUnreachable(ref) {
			continue
		}
		asking, cancel := context.WithTimeout(upstream.Promptly(ctx), confirmTimeout)
		sentAt := ts.deps.Clock.Now()
		d, sent, err := ts.deps.Source.Head(asking, who, ref)
		cancel()
		if err != nil && !access.IsRefusal(err) {
			isDown[host] = true // the next round asks again
			continue
		}
		ts.askedTags.Set(key, struct{}{})
		if err == nil && d == rec.Root.Digest {
			ts.rememberImage(who, ref, ts.recordOf(ref, rec.Root, sentAt, sent))
		}
	}
}

// DigestBehindMirror returns the digest of tag ref at the registry itself, for a caller that is about to sign it. d is
// the digest that the caller has resolved, perhaps through a passed-on mirror. If the registry gives no digest, it
// returns d, because a node may be able to reach only the mirror. But it fails if the registry is down and its last
// answer was another image.
func (ts *Resolver) DigestBehindMirror(ctx context.Context, ref upstream.Ref, d digest.Digest) (digest.Digest, error) {
	a := ts.answerFor(ref)
	if a.Image == nil || !a.Image.FromMirror {
		return d, nil
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), ts.pullConfig.Soon)
	defer cancel()
	current, _, err := ts.deps.Source.Head(ctx, access.As(access.Guest), ref)
	last, isDown := a.History.Before, current == "" && !access.IsRefusal(err)
	hasNamedAnother := last != nil && !last.FromMirror && last.Root.Digest != d
	if isDown && hasNamedAnother {
		return "", fmt.Errorf("%w: it has last named %s, but your mirror has %s; name the digest to sign one of them",
			api.ErrUpstream, last.Root.Digest, d)
	}
	return cmp.Or(current, d), nil
}

// recordOf returns the record for root, which a request for tag ref has returned. via says which endpoint answered.
func (ts *Resolver) recordOf(ref upstream.Ref, root image.Descriptor, sentAt time.Time, via login.Sent) pulled.TagRecord {
	rec := pulled.TagRecord{
		Root:       root,
		Checked:    sentAt,
		Anonymous:  via.IsAnonymous(),
		Unverified: via&login.ViaUnverified != 0,
		FromMirror: via&login.ViaPassedOnMirror != 0,
	}
	if via&login.ViaOtherHost != 0 {
		rec.Alias = ts.alias(ref)
	}
	return rec
}

// unconfirmed returns the tags for which a mirror has named an image to this node that the registry has not named.
func (m *Answers) unconfirmed() map[upstream.Ref]pulled.TagRecord {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := map[upstream.Ref]pulled.TagRecord{}
	for name, a := range m.byName {
		isFromOwnMirror := a.Image != nil && a.Image.FromMirror && a.Image.FromMember == ""
		if !isFromOwnMirror || a.refusalFor(false) != nil {
			continue
		}
		before := a.History.Before
		isConfirmed := before != nil && !before.FromMirror && before.Root.Digest == a.Image.Root.Digest
		if ref, err := upstream.ParseRef(name); err == nil && canonicalTag(ref) == name && !isConfirmed {
			all[ref] = *a.Image
		}
	}
	return all
}

// outsidersResponse returns the answer about tag ref that a member may pass on to outsiders. It is needed only if this
// node's newest answer came from a mirror, and is nil otherwise. isInsecure means that the member verifies no
// certificate of the registry, and so accepts unverified answers.
func (ts *Resolver) outsidersResponse(ref upstream.Ref, isInsecure bool) *answerResponse {
	last := ts.answerFor(ref).Image
	if last == nil || !last.FromMirror || ts.deps.Source.IsKnownPrivate(ref) {
		return nil
	}
	rec, r := ts.recall(access.As(access.Served), ref)
	if r != nil && !r.Shared {
		return nil
	}
	a := ts.responseOf(rec, r)
	a.Renamed = ts.Renamed(ref)
	a.Direct = r != nil || (rec != nil && ts.isDirect(ref, rec))
	a.Verified = (rec == nil || !rec.Unverified) && ts.route(ref).VerifiesServer
	if !a.isKnown() || (!a.Verified && !isInsecure) {
		return nil
	}
	return &a
}
