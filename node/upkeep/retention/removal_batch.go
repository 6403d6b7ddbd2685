package retention

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// A removalBatch removes images one after another, and deletes their files at the end. It deletes the files that were
// in use before the first removal, and no longer are after the last. So it needs two live sets, however many images it
// removes.
//
// Each deleted file counts for the last removal that gave it up, which would have deleted it without a batch. A removal
// whose files cannot be told in advance gets a batch of its own: see canShare.
type removalBatch struct {
	gc      *Collector
	records *snapshot
	results []*removalResult // one for each request so far
	started []*removalResult // those that have changed records

	had     *liveSet                         // nil until a removal starts
	before  time.Time                        // files that were used after this time stay
	lastFor map[digest.Digest]*removalResult // the last removal that gave up each file
}

// A removalResult is the outcome of one request in a removalBatch.
type removalResult struct {
	image api.RemovedImage
	err   error

	plan         *removal
	freed, later int64 // the bytes that were deleted, and those that are left for a garbage collection
}

// removeBatch handles the first of reqs, and as many more as can share a batch with it. It returns their results. A
// request that needs confirmation is the last one.
func (gc *Collector) removeBatch(ctx context.Context, reqs []api.RemoveRequest) []*removalResult {
	done, err := gc.disk.lock(ctx)
	if err != nil {
		return []*removalResult{{err: err}}
	}
	defer done()
	b := &removalBatch{gc: gc, records: gc.newSnapshot(), lastFor: map[digest.Digest]*removalResult{}}
	for _, req := range reqs {
		hasRoom := b.add(ctx, req)
		if !hasRoom || ctx.Err() != nil {
			break
		}
	}
	b.finish(context.WithoutCancel(ctx)) // do not stop halfway
	return b.results
}

// add handles req, unless it needs a batch of its own and b has begun. It reports whether b can take another request.
func (b *removalBatch) add(ctx context.Context, req api.RemoveRequest) (hasRoom bool) {
	res := &removalResult{}
	res.plan, res.image, res.err = b.plan(ctx, req)
	if res.plan == nil {
		b.results = append(b.results, res)
		return !errors.Is(res.err, api.ErrKept)
	}
	if len(b.started) > 0 && !b.canShare(res.plan) {
		return false
	}
	b.results = append(b.results, res)
	res.err = b.start(context.WithoutCancel(ctx), res, req.Image)
	return res.err == nil && b.canShare(res.plan)
}

// plan returns the removal that req asks for, and a preview of its result. If there is nothing more to do, it returns
// no removal, and the final result.
func (b *removalBatch) plan(ctx context.Context, req api.RemoveRequest) (*removal, api.RemovedImage, error) {
	if req.Image == "" {
		return nil, api.RemovedImage{}, fmt.Errorf("%w: the name is empty", api.ErrBadRequest)
	}
	b.records.expire()
	c, err := b.records.selectImage(ctx, req.Image)
	if err != nil {
		return nil, api.RemovedImage{}, err
	}
	if c.isEmpty() {
		out, err := b.gc.removeAbsent(ctx, b.records, req)
		return nil, out, err
	}
	r, err := b.gc.newRemoval(ctx, b.records, c)
	if err != nil {
		return nil, api.RemovedImage{}, err
	}
	preview := r.describe(newLiveSet())
	if req.DryRun {
		return nil, preview, nil
	}
	if why := r.keepReason(); why != "" && !req.Yes {
		return nil, preview, fmt.Errorf("%w: %s", api.ErrKept, why)
	}
	return r, preview, nil
}

// canShare reports whether r frees only files of its own pins, and of its own images in b.had. That is not so if it
// ends a share, which also drops the share's earlier images, or if its images were added after b.had was built. And
// while damaged images are kept, any removal may end the reason for keeping one.
func (b *removalBatch) canShare(r *removal) bool {
	if len(r.shared) > 0 || b.had.keepsDamaged {
		return false
	}
	images := r.imagesIn(b.had)
	for _, rec := range r.removed {
		if !slices.ContainsFunc(images, func(u *storedImage) bool { return u.infohash == rec.Infohash }) {
			return false
		}
	}
	for _, p := range r.untagged() {
		if !slices.ContainsFunc(images, func(u *storedImage) bool { return u.infohash == "" && u.root == p.root }) {
			return false
		}
	}
	return true
}

// imagesIn returns the images in s that r deletes, or whose names it changes in the cache.
func (r *removal) imagesIn(s *liveSet) (images []*storedImage) {
	untagged := r.untagged()
	for _, u := range s.images {
		isUntagged := slices.ContainsFunc(untagged, func(p pulledImage) bool { return p.root == u.root })
		if (u.infohash == "" && isUntagged) || r.removesTorrent(u.infohash) {
			images = append(images, u)
		}
	}
	return images
}

// start deletes the records of res.plan, and notes the files that it gives up.
func (b *removalBatch) start(ctx context.Context, res *removalResult, text string) error {
	b.before = b.gc.deps.Blobs.Cutoff(time.Now())
	if b.had == nil {
		had, err := b.gc.briefLiveSet(ctx)
		if err != nil {
			return err
		}
		b.had = had
	}
	r := res.plan
	for _, u := range r.imagesIn(b.had) {
		for _, d := range u.files {
			b.lastFor[d] = res
		}
	}
	for _, root := range r.pinned {
		if err := b.gc.deps.Pinner.WalkBlobs(root, func(d digest.Digest, _ int64) { b.lastFor[d] = res }); err != nil {
			return err
		}
	}
	b.started = append(b.started, res)
	defer b.records.forget(r)
	return api.SpaceError(r.deleteRecords(ctx, text))
}

// finish deletes the files that the started removals have given up, and completes their results.
func (b *removalBatch) finish(ctx context.Context) {
	if len(b.started) == 0 {
		return
	}
	has, err := b.gc.briefLiveSet(ctx)
	if err == nil {
		err = b.free(has)
		for _, res := range b.started {
			res.describe(b.had, has)
		}
	}
	for _, res := range b.started {
		res.err = cmp.Or(res.err, api.SpaceError(err))
		b.gc.log.Info("image removed", "digest", res.plan.digest, "freed", res.freed, "err", res.err)
	}
}

// free deletes the files that are in b.had, but not in has. Files that are leased, or were accessed after b.before, are
// left for a later garbage collection.
func (b *removalBatch) free(has *liveSet) error {
	deps := &b.gc.deps
	wasNeeded, isNeeded := b.had.needed(), has.needed()
	resultFor := func(d digest.Digest) *removalResult { return cmp.Or(b.lastFor[d], b.started[len(b.started)-1]) }
	err := deps.Blobs.Collect(b.before, false, func(d digest.Digest) bool {
		if !wasNeeded[d] || isNeeded[d] {
			return true
		}
		size, _ := deps.Blobs.Stat(d) // 0 if the blob is gone
		resultFor(d).later += size
		return has.leased[d]
	}, func(d digest.Digest, size int64) {
		resultFor(d).freed += size
		resultFor(d).later -= size
	})
	return errors.Join(err, deps.Layers.Prune(isNeeded), b.gc.pruneTorrents(isNeeded, time.Now()))
}

// describe sets res.image. had and has are the live sets before and after the batch.
func (res *removalResult) describe(had, has *liveSet) {
	res.image = res.plan.describe(has)
	res.image.Freed = res.freed
	isMounted := func(d digest.Digest) bool { return slices.Contains(has.mounted, d) }
	hasMounts := func(u *storedImage) bool { return u.root == res.plan.digest && slices.ContainsFunc(u.files, isMounted) }
	if slices.ContainsFunc(had.images, hasMounts) {
		res.image.Notes = append(res.image.Notes,
			"Its layers stay, because images of podman use them. They are collected after podman rmi.")
	}
	if res.later > 0 {
		res.image.Notes = append(res.image.Notes,
			"A transfer may still need some of its files. They are removed automatically.")
	}
}
