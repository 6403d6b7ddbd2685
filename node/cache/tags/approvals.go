package tags

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// approvalReuse is how long an approval counts for the further requests of a pull.
const approvalReuse = 10 * time.Second

// checkManifest returns nil if ref's registry lets who read the manifest.
func (ts *Resolver) checkManifest(ctx context.Context, who access.Requester, ref upstream.Ref) error {
	_, _, err := ts.deps.Source.Check(ctx, who.Identity(), ref, access.ReadManifest)
	return err
}

// needsApproval reports whether the registry must approve this request. That is so if ref's repository is restricted.
// It is also so if the client has sent its own login, and a request without a login gets a refusal or a 404.
//
// A rate limit or an outage does not show that the repository is private, so the result is then false. If it is private
// after all, the origins of its blobs still protect them.
func (ts *Resolver) needsApproval(ctx context.Context, who access.Requester, ref upstream.Ref, kind access.Kind) bool {
	isRestricted := ts.deps.Restricted.Has(ref)
	if isRestricted || !who.Login.IsFor(ref.Repository()) {
		return isRestricted
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), ts.health.timeout(ref, ts.pullConfig.Soon))
	defer cancel()
	_, _, err := ts.deps.Source.Check(ctx, login.Identity{}, ref, kind)
	return outcomeOf(err) == refused || outcomeOf(err) == missing
}

// askApproval asks the registry whether who may read ref, and records the answer.
func (ts *Resolver) askApproval(
	ctx context.Context, who access.Requester, ref upstream.Ref, kind access.Kind,
) (d digest.Digest, sent login.Sent, err error) {
	d, sent, err = ts.deps.Source.Check(ctx, who.Identity(), ref, kind)
	if err == nil {
		ref = access.WithDigest(ref, d)
	} else if last := ts.memory.get(canonicalTag(ref)).Image; ref.Digest == "" && last != nil {
		ref = access.WithDigest(ref, last.Root.Digest)
	}
	ts.RecordApproval(who, ref, err)
	if err == nil && kind != access.ReadBlob {
		ts.deps.Waivers.rememberLogin(who, ref)
	}
	if err == nil && sent.IsAnonymous() && kind != access.ReadBlob {
		ts.deps.Source.ForgetPrivate(ref)
		if err := ts.deps.Restricted.Lift(ref); err != nil {
			ts.log.Warn("cannot save that a repository is public", "ref", ref, "err", err)
		}
	}
	return d, sent, err
}

// RecordApproval records the registry's answer to who's request for ref.Digest.
func (ts *Resolver) RecordApproval(who access.Requester, ref upstream.Ref, answer error) {
	switch outcomeOf(answer) {
	case answered:
		ts.approvals.Add(who.Identity(), ref)
	case refused:
		ts.approvals.RemoveAll(who.Identity(), ref)
	case missing:
		ts.approvals.Remove(who.Identity(), ref)
	}
	ts.recordBan(who, ref, answer)
}

// restrict marks ref's repository as restricted if the client has used its own login there. If the repository is
// already restricted, it records this spelling of its name too.
func (ts *Resolver) restrict(who access.Requester, ref upstream.Ref) error {
	if who.Login.IsFor(ref.Repository()) || ts.deps.Restricted.Has(ref) { // each spelling has a record
		return ts.deps.Restricted.Add(ref)
	}
	return nil
}

// isApproved reports whether the requester's approval for ref.Digest is recent enough to be used in an outage.
func (ts *Resolver) isApproved(who access.Requester, ref upstream.Ref) bool {
	return ts.approvals.Has(who.Identity(), ref, ts.deps.LoginValid)
}

// Approve returns nil if the registry lets who read ref.Digest, or did so before its outage. hasFallback means that the
// caller would rather get ErrRegistrySilent than wait for a slow registry.
func (ts *Resolver) Approve(
	ctx context.Context, who access.Requester, ref upstream.Ref, kind access.Kind, hasFallback bool,
) error {
	if kind != access.Resolve && ts.approvals.Has(who.Identity(), ref, approvalReuse) {
		return nil
	}
	asking, sentAt := ctx, time.Now()
	if hasFallback || ts.isApproved(who, ref) {
		var cancel context.CancelFunc
		asking, cancel = context.WithTimeout(upstream.Promptly(ctx), ts.health.timeout(ref, ts.pullConfig.Soon))
		defer cancel()
	}
	_, _, err := ts.askApproval(asking, who, ref, kind)
	switch {
	case ctx.Err() != nil:
		return err
	case err != nil && asking.Err() != nil:
		err = ErrRegistrySilent
		ts.recordFailure(who, ref, silent, sentAt, err)
	case mayBeErrorPage(err) && ts.deps.Waivers.IsDown(ref): // the probes decide
	case !response.HostOf(err).IsStorage:
		ts.recordHealth(who, ref, sentAt, result{outcome: outcomeOf(err), err: err})
	}
	if ts.isApproved(who, ref) { // a refusal ends an approval
		return nil
	}
	isDeletedButPinned := outcomeOf(err) == missing && ts.isPinnedFor(who, ref)
	if isDeletedButPinned {
		return nil
	}
	return err
}

// isPinnedFor reports whether ref.Digest is part of the image of a pinned tag, and the requester uses the node's login.
// A pinned image stays readable after the registry has deleted it.
func (ts *Resolver) isPinnedFor(who access.Requester, ref upstream.Ref) bool {
	if who.Login.IsFor(ref.Repository()) || !ts.usesLogin(who, ref) {
		return false
	}
	parentsOf, above := ts.deps.Waivers.parentsIn(ref), map[digest.Digest]bool{}
	for next := []digest.Digest{ref.Digest}; len(next) > 0; next = next[1:] {
		if d := next[0]; !above[d] {
			above[d] = true
			next = append(next, parentsOf(d)...)
		}
	}
	for tag, rec := range ts.CachedTags(ref.Repository() + ":") {
		if above[rec.Root.Digest] && ts.deps.IsPinned(tag, rec.Root.Digest) {
			return true
		}
	}
	return false
}

// loginRequest returns an error that makes the client retry with a login, if ref's repository is restricted. That helps
// even in an outage, because the login may have an earlier approval. It returns nil if the client has already sent a
// login, or cannot answer a challenge.
func (ts *Resolver) loginRequest(who access.Requester, ref upstream.Ref) error {
	if !ts.deps.Restricted.Has(ref) || who.Login.IsFor(ref.Repository()) {
		return nil
	}
	err := fmt.Errorf("%w: %s requires a login", api.ErrRegistryDenied, ref.Repository())
	if ts.deps.Source.Challenge(who, err) == "" {
		return nil
	}
	return api.UpstreamError(err)
}

// Admit checks a request for ref.Digest. It returns an error if the repository is restricted and the request gets no
// approval. In a confirmed outage of a repository with waivers, it returns no error, and the blob's origins decide.
//
// The caller must serve the request as the returned requester, which has Approved or Waived set if it got either.
func (ts *Resolver) Admit(
	ctx context.Context, who access.Requester, ref upstream.Ref, kind access.Kind,
) (access.Requester, error) {
	who.Approved = false
	stopProbeTimer := ts.deps.Waivers.ProbeIfSilent(ctx, who, ref)
	defer stopProbeTimer()
	isNeeded := ts.needsApproval(ctx, who, ref, kind)
	if !isNeeded {
		return who, nil
	}
	waivers := ts.deps.Waivers
	canLogIn := ts.loginRequest(who, ref) != nil
	mayWaive := waivers.Concern(who, ref) && !waivers.isForbidden(ref)
	err := ts.Approve(ctx, who, ref, kind, canLogIn || mayWaive)
	if mayWaive && (outcomeOf(err).isOutage() || mayBeErrorPage(err)) {
		isDown := waivers.confirm(ctx, ref)
		if isDown {
			who.Waived = who.Waived || waivers.Cover(who.Role, ref)
			return who, nil // the blob's origins decide
		}
		if !canLogIn && !mayBeErrorPage(err) {
			err = ts.Approve(ctx, who, ref, kind, false)
		}
	}
	if err != nil {
		return who, cmp.Or(ts.loginRequest(who, ref), err)
	}
	err = ts.restrict(who, ref)
	who.Approved = err == nil && ts.deps.Restricted.Has(ref)
	return who, err
}

// HasApproval reports whether the registry has let who read ref.Digest within maxAge.
func (ts *Resolver) HasApproval(who access.Requester, ref upstream.Ref, maxAge time.Duration) bool {
	return ts.approvals.Has(who.Identity(), ref, maxAge)
}
