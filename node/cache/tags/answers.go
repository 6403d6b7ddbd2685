package tags

import (
	"cmp"
	"context"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// usesLogin reports whether the node has a login for ref, and the requester may use it.
func (ts *Resolver) usesLogin(who access.Requester, ref upstream.Ref) bool {
	return who.Identity().Node && ts.deps.Source.HasLogin(ref)
}

// recall returns what the node remembers about tag ref for a requester: the newest image, and the refusal that applies
// to this requester. The image is nil if there is none, or if the requester may not know it. The refusal is nil if none
// applies.
func (ts *Resolver) recall(who access.Requester, ref upstream.Ref) (*pulled.TagRecord, *refusal) {
	a := ts.answerFor(ref)
	isRestricted := ts.deps.Restricted.Has(ref)
	switch {
	case who.Approved:
		return a.Image, nil
	case who.Waived:
		return ts.recallWaived(ref)
	case isRestricted && who.Login.IsFor(ref.Repository()):
		return nil, nil
	}
	r := cmp.Or(ts.refusalIn(who, ref, ts.memory.get(ref.Repository())), ts.refusalIn(who, ref, a))
	if who.IsOutsider() {
		a.Image = ts.imageForOutsiders(ref, a)
	}
	if a.Image == nil {
		return nil, r
	}
	lacksLogin := isRestricted && !ts.usesLogin(who, ref)
	if lacksLogin {
		return nil, r
	}
	mayKnowImage := who.Identity().Node || ts.IsOpen(ref, *a.Image)
	if !mayKnowImage {
		return nil, r
	}
	return a.Image, cmp.Or(ts.refusalIn(who, ref, ts.memory.get(imageName(ref, a.Image.Root.Digest))), r)
}

// refusalIn returns the refusal in a that applies to the requester, or nil.
func (ts *Resolver) refusalIn(who access.Requester, ref upstream.Ref, a answer) *refusal {
	if who.IsOutsider() {
		return cmp.Or(a.refusalFor(false), a.Withdrawn)
	}
	if a.refusalFor(false) == nil {
		return nil // spares the lookup of logins
	}
	// A replaced registry has another address, for which the node may have no login. The outage drill relies on such an
	// address. The node's user must not inherit the refusals of those who could not use its login.
	keepsLogin := who.Identity().Node && a.showsLogin() && ts.route(ref).IsReplaced
	return a.refusalFor(keepsLogin || ts.usesLogin(who, ref))
}

// showsLogin reports whether the node had a login when it got a. Without one, every refusal is also the node's own.
func (a answer) showsLogin() bool {
	isRefusedToOthers := a.Anonymous != nil && a.Node == nil
	return isRefusedToOthers || a.neededLogin()
}

func imageName(ref upstream.Ref, d digest.Digest) string { return ref.Repository() + "@" + d.String() }

// storedImage returns the newest image of tag ref, if no refusal applies, this node has the manifest, and the requester
// may read it.
func (ts *Resolver) storedImage(who access.Requester, ref upstream.Ref) (pulled.TagRecord, bool) {
	if rec, refusal := ts.recall(who, ref); rec != nil && refusal == nil && ts.hasDocument(who, ref, rec.Root) {
		return *rec, true
	}
	return pulled.TagRecord{}, false
}

// lift removes outdated refusals from the answers about names, after the registry has served rec to the requester. A
// success with a client's own login removes none, because it says nothing about the node's access.
func (ts *Resolver) lift(who access.Requester, ref upstream.Ref, rec pulled.TagRecord, names ...string) {
	if who.Login.IsFor(ref.Repository()) && !rec.Anonymous {
		return
	}
	rec.Anonymous = rec.Anonymous || !ts.usesLogin(who, ref)
	for _, name := range names {
		ts.memory.change(name, func(a *answer) {
			a.updateWithdrawn(rec, ts.deps.Clock.Now())
			a.Node = nil
			if a.Heard != nil && !isBetween(rec.Checked, a.Heard.At, ts.deps.Clock.Now()) {
				a.Heard = nil
			}
			if rec.Anonymous {
				a.Anonymous = nil
			}
		})
	}
}

// rememberImage records that the registry has resolved tag ref for who.
func (ts *Resolver) rememberImage(who access.Requester, ref upstream.Ref, rec pulled.TagRecord) {
	isNewest := ts.setImage(ref, rec)
	if !isNewest {
		return
	}
	ts.recordBan(who, access.WithDigest(ref, rec.Root.Digest), nil)
	ts.lift(who, ref, rec, canonicalTag(ref), ref.Repository(), imageName(ref, rec.Root.Digest))
	isNodeLogin := access.IsNode(who, ref) && ts.deps.Source.HasLogin(ref)
	ts.saveTag(ref, rec, func(tx kv.Txn) error {
		if !isNodeLogin {
			return nil
		}
		return ts.deps.SavePermit(tx, ref, rec.Root.Digest, rec.Checked)
	})
}

// setImage remembers rec as the image of tag ref unless a newer one is known, and reports whether it did.
func (ts *Resolver) setImage(ref upstream.Ref, rec pulled.TagRecord) (isNewest bool) {
	rec.Anonymous = ts.IsOpen(ref, rec) // record it now, because an eviction deletes the origins that show it
	ts.changeImage(ref, func(a *answer) {
		// A new public image shows that the tag exists again. The same one may have been hidden behind a login.
		isNew := a.Image == nil || a.Image.Root.Digest != rec.Root.Digest
		isNewest = a.mergeImage(rec, ts.deps.Clock.Now())
		wasMissing := a.Anonymous != nil && a.Anonymous.Missing
		if isNewest && isNew && rec.Anonymous && wasMissing {
			a.Anonymous = nil
		}
	})
	ts.memory.change(ref.Repository(), func(a *answer) {
		a.Image = &rec
		if rec.Anonymous {
			a.PublicTag = cmp.Or(ref.Tag, image.DefaultTag)
		}
	})
	return isNewest
}

// RememberCachedTags copies cached tags into the remembered answers, where those are missing or older. Earlier
// versions wrote only the cached tags.
func (ts *Resolver) RememberCachedTags() {
	isChanged := false
	for ref, rec := range ts.CachedTags("") {
		a := ts.memory.get(canonicalTag(ref))
		isKnown := a.Image != nil && a.Image.Root.Digest == rec.Root.Digest // only the memory has corrected times
		if !isKnown && a.time().Before(rec.Checked) {
			ts.setImage(ref, rec)
			isChanged = true
		}
	}
	if isChanged {
		ts.memory.save()
	}
}

// rememberRefusal records that the registry has refused tag ref to who, or does not have it.
func (ts *Resolver) rememberRefusal(who access.Requester, ref upstream.Ref, sentAt time.Time, got result) {
	ts.recordTagBan(who, ref, sentAt, got)
	if who.Login.IsFor(ref.Repository()) {
		ts.memory.flush(kv.Bucket.Update)
		return // only this client's login was refused, and it has already lost its approvals
	}
	res, hasLogin := response.Of(got.err), ts.deps.Source.HasLogin(ref)
	withLogin := hasLogin && who.Identity().Node
	concernsNode := withLogin || !hasLogin // the node's login may work where a request without it fails
	r := &refusal{At: sentAt, Missing: got.outcome == missing, Shared: !got.isDoubtful}
	if !withLogin {
		r.Reason = res.Reason
	}
	last, names := ts.memory.get(canonicalTag(ref)).Image, []string{canonicalTag(ref)}
	wasPublic := last != nil && last.Anonymous
	wasPrivate := last != nil && !last.Anonymous
	refusesRepository := res.Refusal() == response.Unauthorized || res.FromTokenServer
	switch {
	case r.Missing && res.FromMirror:
		return // a mirror may also say 404 when the registry behind it is down
	case r.Missing && wasPublic && isBetween(sentAt, last.Checked, ts.deps.Clock.Now()):
		return // the tag was pushed again
	case refusesRepository && last == nil && !res.FromMirror && ts.isLastFromMirror(ref.Repository()):
		// A request for a tag that the mirror lacks, such as a signature's, goes on to the registry. Its refusal does
		// not end the node's access through the mirror.
		ts.memory.change(ref.Repository(), func(a *answer) { a.Withdrawn = r })
	case refusesRepository:
		names = append(names, ref.Repository())
	case wasPrivate && !hasLogin && (last.Waived || ts.deps.Restricted.Has(ref)):
		last = nil // a private image is hidden from requests without a login
	case res.Forbids() && last != nil:
		names = append(names, imageName(ref, last.Root.Digest))
	}
	for _, name := range names {
		ts.memory.change(name, func(a *answer) {
			a.Image = cmp.Or(a.Image, last)
			if concernsNode {
				a.Node = r
			}
			if !withLogin {
				a.Anonymous = r
			}
		})
	}
	switch {
	case withLogin && !r.Missing:
		ts.memory.write(kv.MakeRoom, func(tx kv.Txn) error { return ts.deps.DropPermits(tx, ref, "", r.At) })
	case concernsNode && r.Missing && last != nil && !ts.deps.IsPinned(ref, last.Root.Digest):
		ts.memory.write(kv.MakeRoom, deleteTag(ref),
			func(tx kv.Txn) error { return ts.deps.DropPermits(tx, ref, last.Root.Digest, r.At) })
	default:
		ts.memory.save()
	}
}

// CheckForbidden returns an error if the registry has forbidden the image ref.Digest under a tag, and has not allowed
// it since. Other cached images are served by digest without asking.
func (ts *Resolver) CheckForbidden(ctx context.Context, who access.Requester, ref upstream.Ref) error {
	name := imageName(ref, ref.Digest)
	r := ts.refusalIn(who, ref, ts.memory.get(name))
	if r == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), ts.pullConfig.Patience)
	defer cancel()
	_, sent, err := ts.deps.Source.Check(ctx, who.Identity(), ref, access.ReadManifest)
	switch {
	case access.IsRefusal(err):
		return api.UpstreamError(err)
	case err != nil:
		return r.err()
	}
	ts.recordBan(who, ref, nil)
	ts.lift(who, ref, pulled.TagRecord{Checked: ts.deps.Clock.Now(), FromMirror: sent&login.ViaPassedOnMirror != 0}, name)
	ts.memory.save()
	return nil
}
