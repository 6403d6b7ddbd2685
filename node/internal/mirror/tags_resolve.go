package mirror

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Resolve tells what a tag means: what its registry says now. Only where that cannot be asked, the
// newest answer serves that there is, marked as old.
func (ts *Tags) Resolve(ctx context.Context, ref upstream.Ref) (transfers.Pulled, error) {
	got, err := ts.resolve(ctx, ref)
	return got, ts.withSharersHint(ctx, ref, err)
}

func (ts *Tags) resolve(ctx context.Context, ref upstream.Ref) (transfers.Pulled, error) {
	if last, ok := ts.fresh(ref); ok {
		return transfers.Pulled{Root: last.Root}, nil
	}
	gone, isAway := ts.unreachable.touch(ref)
	q, leave, err := ts.startQuery(ref)
	if err != nil {
		if old, ok := ts.resolveStale(ctx, ref); ok && errors.Is(err, transfers.ErrBusy) {
			return old, nil
		}
		return transfers.Pulled{}, err
	}
	defer leave()
	within := ts.unreachable.timeout(ref, ts.pullConfig.Soon)
	if isAway {
		within = recoveryTimeout
	}
	if !ts.awaitResponse(ctx, q, within) {
		if !q.Value.noFallback.Load() {
			if old, ok := ts.resolveStale(ctx, ref); ok && !isDefinitive(q) {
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

// ResolveUpstream tells what the registry itself says of a tag.
func (ts *Tags) ResolveUpstream(ctx context.Context, ref upstream.Ref) (image.Descriptor, error) {
	if last, ok := ts.fresh(ref); ok {
		return last.Root, nil
	}
	q, leave, err := ts.startQuery(ref)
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

// isDefinitive waits for a registry, but no longer than it may take.
func (ts *Tags) awaitResponse(ctx context.Context, q *queryTask, within time.Duration) bool {
	late := time.NewTimer(within)
	defer late.Stop()
	select {
	case <-q.Done:
	case <-q.Value.busy:
	case <-late.C:
	case <-ctx.Done():
		return true // nobody waits
	}
	return isDefinitive(q)
}

// isDefinitive reports whether a registry said what counts: also that there is no such image,
// or that it refuses it. Trouble of this node is none of the registry's.
func isDefinitive(q *queryTask) bool {
	return q.IsDone() && (q.Err == nil || isRefusal(q.Err) || errors.Is(q.Err, errdefs.ErrNoSpace))
}

func isRefusal(err error) bool {
	return errors.Is(err, upstream.ErrNotFound) || errors.Is(err, upstream.ErrDenied)
}

// fresh is what the registry said a moment ago, where the user wants that to count.
func (ts *Tags) fresh(ref upstream.Ref) (TagRecord, bool) {
	last, ok := ts.Cached(ref)
	age := ts.deps.Clock.Now().Sub(last.Checked)
	return last, ok && last.FromMember == "" && age >= 0 && age < ts.pullConfig.Fresh && ts.hasDocument(last.Root)
}

// succeeded reports whether a document is here.
func (ts *Tags) hasDocument(d image.Descriptor) bool {
	size, err := ts.deps.Blobs.Use(d.Digest)
	return err == nil && size == d.Size
}

// resolveStale is the newest answer of this node, of members of the site and, if they count, of people,
// unless the registry took it back since.
func (ts *Tags) resolveStale(ctx context.Context, ref upstream.Ref) (transfers.Pulled, bool) {
	last, known := ts.Cached(ref)
	all := ts.queryMembers(ctx, ref, known && ts.hasDocument(last.Root))
	if known {
		all = append(all, last)
	}
	agreed, said := ts.fallBackToTrusted(ref)
	if agreed != nil {
		all = append(all, *agreed)
	}
	slices.SortStableFunc(all, func(a, b TagRecord) int { return b.Checked.Compare(a.Checked) })
	refused := ts.refusals.find(ref)
	for _, a := range all {
		if a.Checked.Before(refused) {
			break
		}
		root, err := ts.fetchDocument(ctx, ref, a)
		if err != nil {
			ts.log.Debug("what a tag meant cannot be had", "ref", ref, "digest", a.Root.Digest, "err", err)
			continue
		}
		if a.Root = root; a.FromMember != "" && (!known || last.Checked.Before(a.Checked)) {
			if err := ts.save(ref, a); err != nil {
				ts.log.Warn("cannot save what a tag means", "ref", ref, "err", err)
			}
		}
		ts.unreachable.countStale(ref)
		ts.log.Warn("a registry does not answer; using an older answer", "ref", ref, "since", a.Checked, "member", a.FromMember, "people", a.By)
		return transfers.Pulled{Root: root, Stale: a.Checked, Whose: a.FromMember, People: a.By, Said: said}, true
	}
	return transfers.Pulled{}, false
}

// neighbourDocumentTimeout bounds the time for a document that neighbours have, and sharedDocumentTimeout for one that
// somebody shares anywhere.
const (
	neighbourDocumentTimeout = 3 * time.Second
	sharedDocumentTimeout    = 10 * time.Second
)

// fetchDocument gets the document of an old answer. What others say of it but its digest does not
// count.
func (ts *Tags) fetchDocument(ctx context.Context, ref upstream.Ref, a TagRecord) (image.Descriptor, error) {
	within := neighbourDocumentTimeout
	switch {
	case len(a.By) > 0:
		within = sharedDocumentTimeout
	case a.FromMember == "" && ts.hasDocument(a.Root):
		return a.Root, nil
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), within)
	defer cancel()
	ref.Tag, ref.Digest = "", a.Root.Digest
	return ts.deps.Documents.Document(ctx, ref)
}
