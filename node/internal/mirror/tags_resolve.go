package mirror

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Resolve resolves a tag with its registry. If the registry is unavailable, it returns the newest known result, marked
// as stale.
func (ts *Tags) Resolve(ctx context.Context, who access.Requester, ref upstream.Ref) (transfers.Pulled, error) {
	got, err := ts.resolve(ctx, who, ref)
	return got, ts.withSharersHint(ctx, ref, err)
}

func (ts *Tags) resolve(ctx context.Context, who access.Requester, ref upstream.Ref) (transfers.Pulled, error) {
	if last, ok := ts.fresh(who, ref); ok {
		return transfers.Pulled{Root: last.Root}, nil
	}
	gone, isAway := ts.unreachable.touch(ref)
	q, leave, err := ts.startQuery(who, ref)
	if err != nil {
		if old, ok := ts.resolveStale(ctx, who, ref); ok && errors.Is(err, transfers.ErrBusy) {
			return old, nil
		}
		return transfers.Pulled{}, err
	}
	defer leave()
	timeout := ts.unreachable.timeout(ref, ts.pullConfig.Soon)
	if isAway {
		timeout = recoveryTimeout
	} else if ts.limitedHosts.Active(hostOf(ref), time.Now()) {
		timeout = ts.pullConfig.Soon / 2
	}
	if !ts.awaitResponse(ctx, q, timeout) {
		// A client's own login may get the current answer. Without one, it returns with an anonymous token.
		limit := upstream.ErrRateLimited
		if q.Value.isLimited.Load() && strings.HasPrefix(ts.deps.Source.challenge(who, limit), "Bearer ") {
			return transfers.Pulled{}, errdefs.UpstreamError(limit)
		}
		if !q.Value.noFallback.Load() {
			if old, ok := ts.resolveStale(ctx, who, ref); ok && !isDefinitive(q) {
				return old, nil
			}
		}
		if gone.err != nil && !q.IsDone() {
			return transfers.Pulled{}, gone.err
		}
	}
	root, err := awaitQuery(ctx, q)
	return transfers.Pulled{Root: root}, err
}

// ResolveUpstream resolves a tag with its registry, and never falls back to a stale result.
func (ts *Tags) ResolveUpstream(ctx context.Context, who access.Requester, ref upstream.Ref) (image.Descriptor, error) {
	if last, ok := ts.fresh(who, ref); ok {
		return last.Root, nil
	}
	q, leave, err := ts.startQuery(who, ref)
	if err != nil {
		return image.Descriptor{}, err
	}
	defer leave()
	return awaitQuery(ctx, q)
}

func awaitQuery(ctx context.Context, q *queryTask) (image.Descriptor, error) {
	select {
	case <-q.Done:
		return q.Value.root, q.Err
	case <-ctx.Done():
		return image.Descriptor{}, context.Cause(ctx)
	}
}

// awaitResponse waits up to timeout for the registry to answer tag query q. It returns false if the registry is slow
// or unavailable; the caller should then try the tag's last known digest.
func (ts *Tags) awaitResponse(ctx context.Context, q *queryTask, timeout time.Duration) bool {
	late := time.NewTimer(timeout)
	defer late.Stop()
	select {
	case <-q.Done:
	case <-q.Value.busy:
	case <-late.C:
	case <-ctx.Done():
		return true // the caller has given up, so skip the fallback
	}
	return isDefinitive(q)
}

// isDefinitive reports whether tag query q finished with a result that rules out using the tag's last known digest:
// success, not found, access denied, or a full local disk.
func isDefinitive(q *queryTask) bool {
	return q.IsDone() && (q.Err == nil || isTagRefusal(q.Err) || errors.Is(q.Err, errdefs.ErrNoSpace))
}

// isTagRefusal reports whether err means that the registry itself refused a tag. If this node declined to connect
// because the registry has a private IP address, that counts as an outage instead, so that cached tags keep working.
func isTagRefusal(err error) bool {
	return errors.Is(err, upstream.ErrNotFound) || upstream.IsAccessDenied(err)
}

func isRefusal(err error) bool {
	return errors.Is(err, upstream.ErrNotFound) || errors.Is(err, upstream.ErrDenied)
}

// fresh returns the cached record for ref, if this node got it from the registry within the configured
// PullConfig.Fresh.
func (ts *Tags) fresh(who access.Requester, ref upstream.Ref) (TagRecord, bool) {
	last, ok := ts.cachedFor(who, ref)
	age := ts.deps.Clock.Now().Sub(last.Checked)
	return last, ok && last.FromMember == "" && age >= 0 && age < ts.pullConfig.Fresh && ts.hasDocument(who, ref, last.Root)
}

// hasDocument reports whether the manifest or index d is stored, and who may read it.
func (ts *Tags) hasDocument(who access.Requester, ref upstream.Ref, d image.Descriptor) bool {
	size, err := ts.deps.Blobs.Use(d.Digest)
	return err == nil && size == d.Size && ts.deps.Source.mayRead(context.Background(), who, ref, d.Digest)
}

// resolveStale returns the last known digest of tag ref, for use when its registry is unavailable. It takes the newest
// result from the local cache, nodes that share this node's site secret and, if enabled, trusted authors. It ignores
// results from before the registry last denied access to the tag.
func (ts *Tags) resolveStale(ctx context.Context, who access.Requester, ref upstream.Ref) (transfers.Pulled, bool) {
	last, known := ts.cachedFor(who, ref)
	all := ts.queryMembers(ctx, ref, known && ts.hasDocument(who, ref, last.Root))
	if known {
		all = append(all, last)
	}
	agreed, said := ts.fallBackToTrusted(ref)
	if agreed != nil {
		all = append(all, *agreed)
	}
	slices.SortStableFunc(all, func(a, b TagRecord) int { return b.Checked.Compare(a.Checked) })
	refused := ts.refusals.find(who, ref)
	for _, a := range all {
		if a.Checked.Before(refused) {
			break
		}
		root, err := ts.fetchDocument(ctx, who, ref, a)
		if err != nil {
			ts.log.Debug("cannot get the manifest of a stale tag", "ref", ref, "digest", a.Root.Digest, "err", err)
			continue
		}
		if a.Root = root; a.FromMember != "" && (!known || last.Checked.Before(a.Checked)) {
			if err := ts.save(who, ref, a); err != nil {
				ts.log.Warn("cannot cache a tag", "ref", ref, "err", err)
			}
		}
		ts.unreachable.countStale(ref)
		ts.log.Warn("a registry does not answer; using an older answer", "ref", ref, "since", a.Checked, "member", a.FromMember, "people", a.By)
		return transfers.Pulled{Root: root, Stale: a.Checked, Whose: a.FromMember, People: a.By, Said: said}, true
	}
	return transfers.Pulled{}, false
}

// These timeouts limit the download of a tag's last known manifest while its registry is unavailable.
// neighbourDocumentTimeout applies to nearby nodes, and sharedDocumentTimeout to seeders anywhere in the network.
const (
	neighbourDocumentTimeout = 3 * time.Second
	sharedDocumentTimeout    = 10 * time.Second
)

// fetchDocument ensures that the manifest of record a is stored, and returns its descriptor. If the record came from
// another node, only its digest is trusted.
func (ts *Tags) fetchDocument(
	ctx context.Context, who access.Requester, ref upstream.Ref, a TagRecord,
) (image.Descriptor, error) {
	timeout := neighbourDocumentTimeout
	switch {
	case len(a.By) > 0:
		timeout = sharedDocumentTimeout
	case a.FromMember == "" && ts.hasDocument(who, ref, a.Root):
		return a.Root, nil
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), timeout)
	defer cancel()
	ref.Tag, ref.Digest = "", a.Root.Digest
	return ts.deps.Source.Document(ctx, who, ref)
}
