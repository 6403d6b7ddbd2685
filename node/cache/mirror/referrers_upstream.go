package mirror

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// subjectTimeout limits the check that a requester may pull an image whose registry is down.
const subjectTimeout = 15 * time.Second

// upstreamReferrers asks the registry for the referrers of an image, and remembers the answer. In an outage, it
// returns the last one.
func (p *Puller) upstreamReferrers(
	ctx context.Context, who access.Requester, req ReferrersRequest,
) (ReferrersResult, error) {
	ref, err := upstream.ParseRef(req.Name + "@" + req.Subject.String())
	if err != nil {
		return ReferrersResult{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if p.deps.Registries == nil {
		return ReferrersResult{}, fmt.Errorf("%w: this node asks no other registries", api.ErrNotFound)
	}
	var old oldReferrers
	hasOld := func(ctx context.Context) bool {
		if !old.isKnown() {
			old = p.lastReferrers(ctx, who, ref, req.ArtifactType)
		}
		return old.isKnown()
	}
	asking, cancel := context.WithTimeout(ctx, p.deps.Transfers.PullConfig.Patience)
	defer cancel()
	asking, stop := cancelWhen(asking, tags.ErrRegistrySilent, p.deps.Tags.Patience(ref), hasOld)
	list, err := p.requestReferrers(asking, who, ref, req.ArtifactType)
	stop()
	if err == nil {
		p.rememberReferrers(ctx, who, ref, &list, nil)
		return ReferrersResult{Manifests: list.Manifests}, nil
	}
	err = api.UpstreamError(wrapTimeout(asking, err))
	if !p.allowsOldReferrers(ctx, who, ref, err, hasOld) {
		p.rememberReferrers(ctx, who, ref, nil, err)
		if imported, ok := p.importedReferrers(ctx, who, ref, req.ArtifactType, err); ok {
			return imported, nil
		}
		return ReferrersResult{}, err
	}
	if old.isNotFound {
		return ReferrersResult{}, errStillMissing("list of referrers")
	}
	return old.ReferrersResult, nil
}

func errStillMissing(what string) error {
	return api.UpstreamError(fmt.Errorf("%w; it had no such %s, and now it does not answer", api.ErrRegistryNotFound, what))
}

func (p *Puller) requestReferrers(
	ctx context.Context, who access.Requester, subject upstream.Ref, artifactType string,
) (list pulled.ReferrerList, err error) {
	list = pulled.ReferrerList{ArtifactType: artifactType, Checked: p.deps.Clock.Now().UTC()}
	var trace login.Trace
	list.Manifests, err = p.deps.Registries.As(who.Identity(), &trace).Referrers(ctx, subject, artifactType)
	if err == nil {
		list.Origin = access.OriginOf(ctx, p.deps.Registries, subject, trace.Sent()).String()
	}
	return list, err
}

// allowsOldReferrers reports whether who gets the remembered answer after the registry has failed with err. hasOld
// reports whether there is one that who may read. Telling an outage from a real answer can take further requests, so it
// sends those only if a remembered answer could be served, or would be overwritten.
func (p *Puller) allowsOldReferrers(
	ctx context.Context, who access.Requester, subject upstream.Ref, err error, hasOld func(context.Context) bool,
) bool {
	rec := p.deps.Pulled.Referrers(subject)
	hasList := rec.List != nil && (who.Identity().Node || !rec.HiddenFromOthers)
	if !errors.Is(err, api.ErrRegistryNotFound) {
		mayHaveOld := hasList || (rec.NotFound && tags.IsOutage(err))
		return mayHaveOld && p.deps.Tags.AllowsOldAnswer(ctx, who, subject, err, hasOld)
	}
	if !hasList {
		return false
	}
	// Registries without the referrers API answer 404 with all sorts of pages. So an odd page does not show an outage,
	// as it would for a manifest. Check instead whether the host still answers as a registry.
	res := response.Of(err)
	mayHideOutage := res.FromMirror && res.Form == response.JSON // the registry behind the mirror may be down
	return (mayHideOutage || !p.answersAsRegistry(ctx, subject)) && hasOld(ctx)
}

func (p *Puller) answersAsRegistry(ctx context.Context, ref upstream.Ref) bool {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), p.deps.Tags.Patience(ref))
	defer cancel()
	return p.deps.Client.Ping(ctx, ref) == nil
}

// rememberReferrers records the registry's answer to who, which is either list or err.
func (p *Puller) rememberReferrers(
	ctx context.Context, who access.Requester, subject upstream.Ref, list *pulled.ReferrerList, err error,
) {
	isNotFound := errors.Is(err, api.ErrRegistryNotFound)
	isRefusal := tags.IsDenial(err) && !p.deps.Answers.IsPartOfOutage(subject, err)
	isAnswer := err == nil || isNotFound || isRefusal
	if !isAnswer || !p.countsAsAnswer(ctx, who, subject, err) {
		return
	}
	answer := referrersAnswer{list: list, isNotFound: isNotFound, concernsNode: p.concernsNode(who, subject, err)}
	p.deps.Pulled.UpdateReferrers(subject, answer.applyTo)
}

// countsAsAnswer reports whether the result of who's request for the referrers or cosign tags of subject may be
// remembered for other requesters. err is the request's error. The result does not count if it depends on a client's
// own login. Nor does an error count if who may not read the image, because the registry may only be hiding it.
func (p *Puller) countsAsAnswer(ctx context.Context, who access.Requester, subject upstream.Ref, err error) bool {
	if who.Login.IsFor(subject.Repository()) || ctx.Err() != nil {
		return false
	}
	return err == nil || !p.deps.Client.HasOrigin(subject.Digest) || p.MayRead(ctx, who, subject, subject.Digest)
}

// concernsNode reports whether the node itself would have got the same result as who, whose request ended with err.
func (p *Puller) concernsNode(who access.Requester, ref upstream.Ref, err error) bool {
	return who.Identity().Node || (!p.deps.Client.HasLogin(ref) && !response.Of(err).SkippedMirrors)
}

// oldReferrers is the last answer of a referrers API. The zero value means that there is none for the requester.
type oldReferrers struct {
	ReferrersResult
	isNotFound bool
}

func (o oldReferrers) isKnown() bool { return o.isNotFound || o.Old != "" }

// lastReferrers returns the answer about subject that who gets in an outage.
func (p *Puller) lastReferrers(
	ctx context.Context, who access.Requester, subject upstream.Ref, artifactType string,
) oldReferrers {
	rec := p.deps.Pulled.Referrers(subject)
	if rec.List == nil && !rec.NotFound {
		return oldReferrers{}
	}
	who, ok := p.admitToSubject(ctx, who, subject)
	if !ok {
		return oldReferrers{}
	}
	facts := referrersFacts{
		artifactType: artifactType,
		isNode:       who.Identity().Node,
		mayRead: func(d image.Descriptor) bool { // the approval and the waiver are only for the subject
			return p.MayRead(ctx, access.As(who.Role), subject, d.Digest)
		},
	}
	if rec.List != nil {
		facts.mayReadList = access.Decide(who, subject.Repository(), access.ParseOrigin(rec.List.Origin)) == access.Allow
	}
	list, checked, ok := recallReferrers(rec, facts)
	if !ok {
		return oldReferrers{isNotFound: rec.NotFound}
	}
	return oldReferrers{ReferrersResult: ReferrersResult{Manifests: list, Old: transfers.Pulled{Stale: checked}.Old()}}
}

// admitToSubject reports whether who may get remembered answers about the image subject.Digest in an outage. For that,
// who must be able to pull the image's manifest now, and the registry must not have refused who the repository since.
// It returns who with the approval or waiver that the pull needed, if any.
func (p *Puller) admitToSubject(
	ctx context.Context, who access.Requester, subject upstream.Ref,
) (_ access.Requester, ok bool) {
	isPrivate := !who.Identity().Node && p.deps.Client.IsKnownPrivate(subject)
	if isPrivate || p.deps.Pulled.CheckBlocked(subject.Name(), subject.Digest) != nil {
		return who, false
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), subjectTimeout)
	defer cancel()
	who, err := p.checkAccess(ctx, who, subject, access.Resolve)
	if err != nil {
		return who, false
	}
	if _, err := p.Document(ctx, who, subject); err != nil { // a member may have it
		return who, false
	}
	who, ok = p.confirmDocument(ctx, who, subject)
	return who, ok && (who.Approved || who.Waived || !p.deps.Tags.IsRepositoryRefused(who, subject))
}

// resolveTag resolves tag ref for a pull, with special handling for tags such as sha256-….sig. cosign asks for those
// even if they do not exist, and it needs the same "not found" in an outage. Package tags remembers few missing tags,
// and none that a mirror reported. So resolveTag saves them in the referrers record of the image that they belong to.
func (p *Puller) resolveTag(ctx context.Context, who access.Requester, ref upstream.Ref) (transfers.Pulled, error) {
	d, isAttachment := pulled.SubjectOf(ref.Tag)
	if !isAttachment {
		return p.deps.Tags.Resolve(ctx, who, ref)
	}
	subject := access.WithDigest(ref, d)
	absentAt, wasAbsent := p.deps.Pulled.Referrers(subject).AbsentTags[ref.Tag]
	isAdmitted := false
	knowsAbsence := func(ctx context.Context) bool {
		if wasAbsent && !isAdmitted {
			_, isAdmitted = p.admitToSubject(ctx, who, subject)
		}
		return isAdmitted
	}
	_, isCached := p.CachedTag(ref)
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	asking, stop := cancelWhen(asking, tags.ErrRegistrySilent, p.deps.Tags.Patience(ref), func(ctx context.Context) bool {
		return !isCached && knowsAbsence(ctx)
	})
	sentAt := p.deps.Clock.Now().UTC()
	got, err := p.deps.Tags.Resolve(asking, who, ref)
	stop()
	switch {
	case err == nil && got.Stale.IsZero():
		p.deps.Pulled.UpdateReferrers(subject, func(rec *pulled.ReferrersRecord) { delete(rec.AbsentTags, ref.Tag) })
	case err == nil:
		if absentAt.After(got.Stale) && !got.Deleted { // a pin has seen that the signature was deleted
			return transfers.Pulled{}, errStillMissing("tag")
		}
	case errors.Is(err, api.ErrRegistryNotFound) && !tags.IsOutage(err):
		res := response.Of(err)
		// An error without a status is a remembered answer of package tags, not a new one from the registry.
		if res.Status != 0 && p.countsAsAnswer(ctx, who, subject, err) {
			isCertain := p.concernsNode(who, ref, err) && !res.FromMirror
			p.deps.Pulled.UpdateReferrers(subject, func(rec *pulled.ReferrersRecord) {
				rec.SetAbsent(ref.Tag, sentAt, isCertain)
			})
		}
	case wasAbsent && p.deps.Answers.IsPartOfOutage(ref, err):
		if isAllowed := p.deps.Tags.AllowsOldAnswer(ctx, who, ref, err, knowsAbsence); isAllowed {
			return transfers.Pulled{}, errStillMissing("tag")
		}
	}
	return got, err
}
