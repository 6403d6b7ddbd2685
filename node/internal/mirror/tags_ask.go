package mirror

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Ask tells what a tag means: what its registry says now. Only where that cannot be asked, the
// newest answer serves that there is, marked as old.
func (ts *Tags) Ask(ctx context.Context, ref upstream.Ref) (transfers.Pulled, error) {
	got, err := ts.answer(ctx, ref)
	return got, ts.withSaid(ctx, ref, err)
}

func (ts *Tags) answer(ctx context.Context, ref upstream.Ref) (transfers.Pulled, error) {
	if last, ok := ts.fresh(ref); ok {
		return transfers.Pulled{Root: last.Root}, nil
	}
	gone, isAway := ts.away.wants(ref)
	q, leave, err := ts.ask(ref)
	if err != nil {
		if old, ok := ts.older(ctx, ref); ok && errors.Is(err, transfers.ErrBusy) {
			return old, nil
		}
		return transfers.Pulled{}, err
	}
	defer leave()
	within := ts.away.within(ref, ts.pulling.Soon)
	if isAway {
		within = backWithin
	}
	if !ts.isAnswered(ctx, q, within) {
		if !q.Of.only.Load() {
			if old, ok := ts.older(ctx, ref); ok && !isAnswered(q) {
				return old, nil
			}
		}
		if gone.err != nil && !q.Ended() {
			return transfers.Pulled{}, gone.err
		}
	}
	root, err := await(ctx, q)
	return transfers.Pulled{Root: root}, err
}

// AskRegistry tells what the registry itself says of a tag.
func (ts *Tags) AskRegistry(ctx context.Context, ref upstream.Ref) (image.Descriptor, error) {
	if last, ok := ts.fresh(ref); ok {
		return last.Root, nil
	}
	q, leave, err := ts.ask(ref)
	if err != nil {
		return image.Descriptor{}, err
	}
	defer leave()
	return await(ctx, q)
}

func await(ctx context.Context, q *asked) (image.Descriptor, error) {
	select {
	case <-q.Done:
		return q.Of.root, q.Err
	case <-ctx.Done():
		return image.Descriptor{}, context.Cause(ctx)
	}
}

// isAnswered waits for a registry, but no longer than it may take.
func (ts *Tags) isAnswered(ctx context.Context, q *asked, within time.Duration) bool {
	late := time.NewTimer(within)
	defer late.Stop()
	select {
	case <-q.Done:
	case <-q.Of.busy:
	case <-late.C:
	case <-ctx.Done():
		return true // nobody waits
	}
	return isAnswered(q)
}

// isAnswered reports whether a registry said what counts: also that there is no such image,
// or that it refuses it. Trouble of this node is none of the registry's.
func isAnswered(q *asked) bool {
	return q.Ended() && (q.Err == nil || isRefusal(q.Err) || errors.Is(q.Err, problem.ErrNoSpace))
}

func isRefusal(err error) bool {
	return errors.Is(err, upstream.ErrNotFound) || errors.Is(err, upstream.ErrDenied)
}

// fresh is what the registry said a moment ago, where the user wants that to count.
func (ts *Tags) fresh(ref upstream.Ref) (Answer, bool) {
	last, ok := ts.Last(ref)
	age := ts.Now().Sub(last.Checked)
	return last, ok && last.Whose == "" && age >= 0 && age < ts.pulling.Fresh && ts.isHere(last.Root)
}

// isHere reports whether a document is here.
func (ts *Tags) isHere(d image.Descriptor) bool {
	size, err := ts.Blobs.Use(d.Digest)
	return err == nil && size == d.Size
}

// older is the newest answer of this node, of members of the site and, if they count, of people,
// unless the registry took it back since.
func (ts *Tags) older(ctx context.Context, ref upstream.Ref) (transfers.Pulled, bool) {
	last, known := ts.Last(ref)
	all := ts.askMembers(ctx, ref, known && ts.isHere(last.Root))
	if known {
		all = append(all, last)
	}
	agreed, said := ts.askPeople(ref)
	if agreed != nil {
		all = append(all, *agreed)
	}
	slices.SortStableFunc(all, func(a, b Answer) int { return b.Checked.Compare(a.Checked) })
	refused := ts.refusals.find(ref)
	for _, a := range all {
		if a.Checked.Before(refused) {
			break
		}
		root, err := ts.bring(ctx, ref, a)
		if err != nil {
			ts.log.Debug("what a tag meant cannot be had", "ref", ref, "digest", a.Root.Digest, "err", err)
			continue
		}
		if a.Root = root; a.Whose != "" && (!known || last.Checked.Before(a.Checked)) {
			if err := ts.keep(ref, a); err != nil {
				ts.log.Warn("cannot save what a tag means", "ref", ref, "err", err)
			}
		}
		ts.away.serves(ref)
		ts.log.Warn("a registry does not answer; using an older answer", "ref", ref, "since", a.Checked, "member", a.Whose, "people", a.By)
		return transfers.Pulled{Root: root, Stale: a.Checked, Whose: a.Whose, People: a.By, Said: said}, true
	}
	return transfers.Pulled{}, false
}

// bringWithin bounds the time for a document that neighbours have, and sharedWithin for one that
// somebody shares anywhere.
const (
	bringWithin  = 3 * time.Second
	sharedWithin = 10 * time.Second
)

// bring gets the document of an old answer. What others say of it but its digest does not
// count.
func (ts *Tags) bring(ctx context.Context, ref upstream.Ref, a Answer) (image.Descriptor, error) {
	within := bringWithin
	switch {
	case len(a.By) > 0:
		within = sharedWithin
	case a.Whose == "" && ts.isHere(a.Root):
		return a.Root, nil
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), within)
	defer cancel()
	ref.Tag, ref.Digest = "", a.Root.Digest
	return ts.Documents.Document(ctx, ref)
}
