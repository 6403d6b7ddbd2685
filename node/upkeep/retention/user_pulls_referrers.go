package retention

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// referrerPatience is how long a fetch waits for referrers. The manual promises a second.
	referrerPatience = 900 * time.Millisecond
	// After that, the downloads go on in the background for up to referrerLinger. Each ends after referrerTimeout
	// without progress.
	referrerLinger, referrerTimeout = time.Hour, 20 * time.Second
	// maxReferrerFetches limits the images whose referrers are being downloaded.
	maxReferrerFetches = 64
	// maxReferrers limits the releases of referrers for one image, and parallelReferrers their concurrent downloads.
	maxReferrers, parallelReferrers = 256, 8
)

// A referrerGap says why a fetch ends without some referrers. It is "" if none is missing.
type referrerGap string

const (
	gapAbsent   referrerGap = "have not arrived; fetch it again later"
	gapArriving referrerGap = "are still arriving; keep the node running"
	gapTooLarge referrerGap = "are too large for the cache; pin the image to keep them"
)

// A referrerFetch downloads the referrers of one fetched release: its own, those of its platforms, and theirs in turn.
// Unlike those of a pin, they are only cached. linkReleasedAttachments evicts them with the image.
type referrerFetch struct {
	pulls    *UserPulls
	slots    chan struct{}     // semaphore
	progress chan api.Progress // to the fetch that waits
	left     chan struct{}     // closed once it no longer does
	running  sync.WaitGroup

	mu    sync.Mutex
	taken map[metainfo.Infohash]bool
	bytes int64 // of taken
	gap   referrerGap
}

func (f *referrerFetch) setGap(gap referrerGap) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.gap = gap
}

func (f *referrerFetch) lastGap() referrerGap {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.gap
}

// cacheReferrers downloads the referrers of got, if that is a release, and says why any are missing. It waits for
// referrerPatience, and with await for as long as bytes arrive. It finds the referrers in the local log, so a release
// without any costs no request.
func (p *UserPulls) cacheReferrers(ctx context.Context, got api.Fetched, await bool, report func(api.Progress)) referrerGap {
	link, err := metainfo.ParseMagnet(got.Magnet)
	if err != nil || got.Author == "" || got.SharedBy != "" {
		return ""
	}
	repo, _, _ := strings.Cut(link.Name, ":")
	subject := release{
		author:   ledger.AuthorID(got.Author),
		repo:     repo,
		digest:   digest.Digest(got.Digest),
		infohash: link.Infohash,
	}
	f := &referrerFetch{
		pulls:    p,
		slots:    make(chan struct{}, parallelReferrers),
		progress: make(chan api.Progress),
		left:     make(chan struct{}),
		taken:    map[metainfo.Infohash]bool{subject.infohash: true},
	}
	defer close(f.left)
	referrers := f.take(ctx, subject)
	if len(referrers) == 0 {
		return f.lastGap()
	}
	run := func(ctx context.Context, _ *transfers.Task[*referrerFetch]) error {
		// On a full node, the referrers must not displace their image.
		defer p.pinner.deps.Blobs.NewLease().AddImage(subject.digest).Release()
		f.start(ctx, referrers)
		f.running.Wait()
		return nil
	}
	task, leave, err := p.referrers.Join(rand.Text(), func() *referrerFetch { return f }, run)
	if err != nil {
		return gapAbsent
	}
	defer leave()
	idle := time.NewTimer(referrerPatience)
	defer idle.Stop()
	unfinished := gapAbsent
	onProgress := transfers.OnAdvance(func() {
		if await {
			idle.Reset(referrerPatience)
		} else {
			unfinished = gapArriving
		}
	})
	for {
		select {
		case now := <-f.progress:
			onProgress(now)
			report(now)
		case <-task.Done:
			return f.lastGap()
		case <-idle.C:
			return unfinished
		case <-ctx.Done():
			return gapAbsent
		}
	}
}

// take returns those referrers of the stored image subject that are new and fit into the limits. It prefers the
// smallest, so that an SBOM does not crowd out a signature.
func (f *referrerFetch) take(ctx context.Context, subject release) (taken []release) {
	pn := f.pulls.pinner
	disk := pn.withDiskState(ctx, wantedFacts{})
	found, err := pn.releases.referrersOf(subject.author, subject.repo, disk.blobsOf(subject))
	if err != nil {
		pn.log.Warn("cannot look up the signatures of an image", "digest", subject.digest, "err", err)
		f.setGap(gapAbsent)
	}
	found = slices.DeleteFunc(found, func(r release) bool { return r.revoked || disk.isRemoved(r) })
	slices.SortStableFunc(found, func(a, b release) int { return cmp.Compare(a.size, b.size) })
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range found {
		fits := r.size <= maxAttachedBytes-f.bytes && len(f.taken) <= maxReferrers
		switch {
		case f.taken[r.infohash]:
		case !fits:
			f.gap = gapTooLarge
		default:
			f.taken[r.infohash] = true
			f.bytes += r.size
			taken = append(taken, r)
		}
	}
	return taken
}

// start downloads referrers and theirs concurrently, so that one that nobody has does not hold up the others.
func (f *referrerFetch) start(ctx context.Context, referrers []release) {
	for _, r := range referrers {
		f.slots <- struct{}{}
		f.running.Go(func() {
			err := f.download(ctx, r)
			<-f.slots
			_, isRefused := errors.AsType[*api.RejectedError](err)
			switch {
			case err == nil:
				f.pulls.donor.Forget(r.infohash)
				f.start(ctx, f.take(ctx, r))
			case !isRefused:
				f.pulls.pinner.log.Debug("cannot cache a referrer", "digest", r.digest, "err", err)
				f.setGap(gapAbsent)
			}
		})
	}
}

// download fetches r, unless it is stored. Like a pull, it evicts only cached images.
func (f *referrerFetch) download(ctx context.Context, r release) error {
	if f.pulls.pinner.hasPlatforms(ctx, r.infohash, nil) {
		return nil
	}
	req := api.FetchRequest{Target: r.link(), Timeout: referrerTimeout, Behind: true, OnlyCached: true}
	_, err := f.pulls.pullService.Fetch(ctx, req, pull.Options{SkipRules: pull.StoreOnly, Progress: f.report})
	return err
}

// report passes on the progress of downloads. The other steps would be mistaken for those of the image.
func (f *referrerFetch) report(p api.Progress) {
	if p.Step != "fetch" {
		return
	}
	select {
	case f.progress <- p:
	case <-f.left:
	}
}

// referrersOf returns the current releases of the referrers of subjects in one repository. It looks up their tags, so
// its cost does not grow with the log.
func (c *releaseCache) referrersOf(
	author ledger.AuthorID, repo string, subjects []digest.Digest,
) (found []release, _ error) {
	for _, subject := range subjects {
		for _, suffix := range []string{"", ".sig", ".att", ".sbom"} {
			entry, err := c.ledger.Tagged(author, repo, image.ReferrersTag(subject)+suffix)
			if errors.Is(err, ledger.ErrNotFound) {
				continue
			}
			if err != nil {
				return found, err
			}
			r, err := c.releaseAt(author, entry)
			if err != nil {
				return found, err
			}
			found = append(found, r)
		}
	}
	return found, nil
}
