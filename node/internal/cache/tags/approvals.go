package tags

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/internal/cache/response"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// approvalReuse is how long an approval counts for the further requests of a pull.
const approvalReuse = 10 * time.Second

// checkManifest returns nil if ref's registry lets who read the manifest.
func (ts *Resolver) checkManifest(ctx context.Context, who access.Requester, ref upstream.Ref) error {
	_, _, err := ts.deps.Source.Check(ctx, who.Identity(), ref, access.ReadManifest)
	return err
}

// needsApproval reports whether ref's repository is restricted, or is about to be because it takes who's own login. A
// rate limit or an outage does not show that it is private. Origins protect it if it is.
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

// restrict restricts ref's repository, if who has used its own login there.
func (ts *Resolver) restrict(who access.Requester, ref upstream.Ref) error {
	if who.Login.IsFor(ref.Repository()) || ts.deps.Restricted.Has(ref) { // each spelling has a record
		return ts.deps.Restricted.Add(ref)
	}
	return nil
}

// isApproved reports whether who has an approval for ref.Digest that counts in an outage.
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

// isPinnedFor reports whether who asks with the node's login for a part of a pinned tag. That outlives its deletion.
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
	for tag, rec := range ts.cachedTags(ref.Repository() + ":") {
		if above[rec.Root.Digest] && ts.deps.IsPinned(tag, rec.Root.Digest) {
			return true
		}
	}
	return false
}

// loginRequest returns the error that makes who try again with a login for a restricted repository. That login may
// count even in an outage. It returns nil if who has sent one, or cannot.
func (ts *Resolver) loginRequest(who access.Requester, ref upstream.Ref) error {
	if !ts.deps.Restricted.Has(ref) || who.Login.IsFor(ref.Repository()) {
		return nil
	}
	err := fmt.Errorf("%w: %s requires a login", upstream.ErrDenied, ref.Repository())
	if ts.deps.Source.Challenge(who, err) == "" {
		return nil
	}
	return errdefs.UpstreamError(err)
}

// Admit returns an error if ref's repository is restricted, and who may not ask for ref.Digest. Serve the request for
// the returned requester, which is Approved if the registry had to agree.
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
		isDown := waivers.outages.confirm(ctx, ref)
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

// HasApproval reports whether the registry has let who read ref within MaxAge.
func (ts *Resolver) HasApproval(who access.Requester, ref upstream.Ref, maxAge time.Duration) bool {
	return ts.approvals.Has(who.Identity(), ref, maxAge)
}
