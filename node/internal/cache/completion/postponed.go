package completion

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Some registries limit the rate of pulls without announcing it. ECR Public allows one a second. After a 429, other
// platforms' manifests would take that rate from real pulls, so they are postponed and then fetched one by one.
const (
	// postponeFor is how long after a 429 the manifests of further images are postponed too.
	postponeFor = time.Hour
	// quietPeriod is how long after a 429 no postponed manifest is fetched.
	quietPeriod = time.Minute
	// postponedInterval is the pause between two postponed manifests of one registry.
	postponedInterval = 5 * time.Second
)

// A postponedImage lacks the manifests of other platforms. Its record says so too, for the time after a restart.
type postponedImage struct {
	ref     upstream.Ref
	asked   map[digest.Digest]bool // blobs that the registry has sent, or does not have
	retryAt time.Time
}

// A backlog holds the postponed images of each registry, oldest first.
type backlog struct {
	mu     sync.Mutex // also guards the images' retryAt
	byHost map[string]*hostBacklog
}

type hostBacklog struct {
	images []*postponedImage
	nextAt time.Time
}

func (b *backlog) add(ref upstream.Ref) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.byHost[ref.Host] == nil {
		b.byHost[ref.Host] = &hostBacklog{}
	}
	host := b.byHost[ref.Host]
	if !slices.ContainsFunc(host.images, func(img *postponedImage) bool { return img.ref == ref }) {
		host.images = append(host.images, &postponedImage{ref: ref, asked: map[digest.Digest]bool{}})
	}
}

// due returns the images whose turn it is, at most one for each registry.
func (b *backlog) due() (all []*postponedImage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	for _, host := range b.byHost {
		i := slices.IndexFunc(host.images, func(img *postponedImage) bool { return !now.Before(img.retryAt) })
		if i >= 0 && !now.Before(host.nextAt) {
			all = append(all, host.images[i])
		}
	}
	return all
}

// endTurn makes img wait for the given time, and its registry for postponedInterval.
func (b *backlog) endTurn(img *postponedImage, wait time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	img.retryAt = time.Now().Add(wait)
	b.byHost[img.ref.Host].nextAt = time.Now().Add(postponedInterval)
}

func (b *backlog) remove(img *postponedImage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	host := b.byHost[img.ref.Host]
	host.images = slices.DeleteFunc(host.images, func(other *postponedImage) bool { return other == img })
	if len(host.images) == 0 {
		delete(b.byHost, img.ref.Host)
	}
}

// postponeAfterLimit leaves the metadata that ref lacks to [MetadataKeeper.Jobs], if its registry has sent a 429 lately.
func (k *MetadataKeeper) postponeAfterLimit(ref upstream.Ref) {
	if !k.deps.Registries.WasLimited(ref, postponeFor) {
		return
	}
	for range k.missingMetadata(ref) {
		k.markPostponed(ref, true)
		k.postponed.add(ref)
		return
	}
}

func (k *MetadataKeeper) markPostponed(ref upstream.Ref, isPostponed bool) {
	if err := k.deps.Pulled.SetPostponed(ref.Name(), ref.Digest, isPostponed); err != nil {
		k.log.Warn("cannot save whether an image lacks other platforms' manifests", "ref", ref, "err", err)
	}
}

// loadPostponed finds the images that were postponed before the node started.
func (k *MetadataKeeper) loadPostponed() {
	all, err := k.deps.Pulled.Images()
	if err != nil {
		k.log.Warn("cannot read the list of cached images", "err", err)
	}
	for _, img := range all {
		if !img.Postponed {
			continue
		}
		if ref, err := upstream.ParseRef(img.Name + "@" + img.Root.Digest.String()); err == nil {
			k.postponed.add(ref)
		}
	}
}

// Jobs returns a job for each registry from which a postponed manifest may be fetched now.
func (k *MetadataKeeper) Jobs() (jobs []Job) {
	if k.deps.Registries == nil {
		return nil
	}
	k.loadOnce.Do(k.loadPostponed)
	for _, img := range k.postponed.due() {
		if k.deps.Registries.WasLimited(img.ref, quietPeriod) {
			continue
		}
		run := func(ctx context.Context, _ func(transfers.Progress)) error {
			k.takeTurn(ctx, img)
			return nil // the backlog has its own schedule
		}
		jobs = append(jobs, Job{Key: "manifests of " + img.ref.Host, Run: run})
	}
	return jobs
}

// takeTurn fetches one platform of img, and decides when the next is due.
func (k *MetadataKeeper) takeTurn(ctx context.Context, img *postponedImage) {
	if !slices.Contains(k.postponed.due(), img) {
		return // the queue has repeated a finished job
	}
	isDone, err := k.keepNextPlatform(ctx, img)
	switch {
	case errors.Is(err, upstream.ErrRateLimited), ctx.Err() != nil:
		k.postponed.endTurn(img, quietPeriod)
	case err != nil:
		k.log.Info("cannot keep an image's other manifests", "ref", img.ref, "err", err)
		k.postponed.endTurn(img, retryInterval)
	case isDone:
		k.postponed.endTurn(img, 0)
		k.postponed.remove(img)
		k.markPostponed(img.ref, false)
	default:
		k.postponed.endTurn(img, 0)
	}
}

// keepNextPlatform stores one missing manifest of img, and its config. It reports whether nothing is left to do.
func (k *MetadataKeeper) keepNextPlatform(ctx context.Context, img *postponedImage) (isDone bool, _ error) {
	if !k.deps.Pulled.IsRecorded(img.ref.Name(), img.ref.Digest) {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(transfers.WithBackground(ctx)), metadataTimeout)
	defer cancel()
	hasAsked := false
	for blob := range k.missingMetadata(img.ref) {
		if img.asked[blob.Digest] {
			continue
		}
		if hasAsked && image.IsManifest(blob.MediaType) {
			return false, nil
		}
		if isLimited, err := k.deps.Limits.IsLimited(ctx, img.ref); isLimited || err != nil {
			return isLimited, err
		}
		if err := k.obtain(ctx, img.ref, blob); err != nil {
			return false, err
		}
		img.asked[blob.Digest] = true
		hasAsked = true
	}
	return true, nil
}
