package lazypull

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// headStart delays the download of a release, so that a starting container gets the bandwidth first.
	headStart = time.Second
	// minBackoff and maxBackoff bound the delay before a failed fetch is retried.
	minBackoff, maxBackoff = 2 * time.Second, 30 * time.Second
	// maxHistory limits how many finished lazy pulls (those that let a container start during the download) are kept
	// for display.
	maxHistory = 20
)

// lazyFetch is one platform of an image that containers may read while it is fetched.
type lazyFetch struct {
	target   string // the image to fetch, as AUTHOR-ID/REPO@MANIFEST
	upstream string // HOST/REPO of an image from another registry, instead of target
	pending  []*pendingLayer
	release  func() // releases the reserved disk space
	stop     context.CancelFunc
	reads    int // how many pieces containers have read at startup; guarded by the Starter's mu

	mu    sync.Mutex
	state Fetch
	sum   transfers.ProgressSum
}

// Fetch is the progress of a lazy pull, or the reason why the pull was not lazy.
type Fetch struct {
	Image          string
	Manifest       digest.Digest
	Done, Total    int64 // bytes downloaded so far, and bytes in all
	Rate           float64
	Peers          int
	Started, Ended time.Time
	Read           bool // a container is already reading the image
	Declined       bool // the client pulled the image normally
	Client         Client
	Why            string // why the lazy pull was declined or is failing
	Omitted        string // which layers the client downloads itself, and why

	isProvisional bool // see Starter.explain
}

func newLazyFetch(of *layer, all []*layer) *lazyFetch {
	st := &lazyFetch{target: string(of.Author) + "/" + of.Repo + "@" + of.Manifest.String(), release: func() {}}
	st.state = Fetch{Image: of.Image, Manifest: of.Manifest}
	if of.isUpstream() {
		st.upstream = of.Repo
	}
	if of.Chain != "" {
		st.state.Client = Containerd
	}
	for _, l := range all {
		st.state.Total += blobSizeOf(l.Mount)
	}
	return st
}

// startFetch starts downloading the layers of st, unless its image is already being fetched. The caller holds mu.
func (s *Starter) startFetch(st *lazyFetch) {
	if s.active[st.state.Manifest] != nil {
		return
	}
	var added []*pendingLayer
	for i, c := range st.pending {
		if known := s.pending[c.digest]; known != nil {
			st.pending[i] = known
			continue
		}
		if c.claim == nil && c.points != nil {
			c.blocks = newBlockTable(s.deps.OpenPrefill(blobOf(c.Mount), c.PackedSize), c.PackedSize)
		}
		c.end, s.pending[c.digest] = s.deps.ReadPriority.MarkMounted(blobOf(c.Mount)), c
		added = append(added, c)
	}
	ctx, stop := context.WithCancel(s.ctx)
	st.stop, st.state.Started, s.active[st.state.Manifest] = stop, s.deps.Clock.Now().UTC(), st
	s.spawn(func() { s.prefetch(ctx, added) })
	s.spawn(func() { s.keepAnchors(ctx, added) })
	s.spawn(func() { s.fetchRest(ctx, st) })
}

// cancelUnneeded cancels the downloads of layers that are complete or no longer mounted. The caller holds mu.
func (s *Starter) cancelUnneeded() {
	pending, whole := map[digest.Digest]bool{}, map[digest.Digest]bool{}
	for _, l := range s.layers {
		pending[l.digest()], whole[l.digest()] = pending[l.digest()] || l.isPending(), whole[l.digest()] || l.Whole
	}
	for d, c := range s.pending {
		if !pending[d] {
			c.end()
			if c.blocks != nil {
				c.blocks.file.Close()
			}
			s.saveOrders(c)
			s.downloader.cancel(c)
			delete(s.pending, d)
		}
	}
	s.releaseNameableFiles(pending)
	for _, st := range s.active {
		if !st.hasAny(pending) && !st.hasAll(whole) { // if all are complete, let the fetch register the image
			st.stop()
		}
	}
}

func (st *lazyFetch) hasAny(set map[digest.Digest]bool) bool {
	return slices.ContainsFunc(st.pending, func(c *pendingLayer) bool { return set[c.digest] })
}

func (st *lazyFetch) hasAll(set map[digest.Digest]bool) bool {
	return !slices.ContainsFunc(st.pending, func(c *pendingLayer) bool { return !set[c.digest] })
}

// resume continues the lazy pulls that a restart interrupted.
func (s *Starter) resume() {
	s.mu.Lock()
	byManifest := map[digest.Digest][]*layer{}
	for _, l := range s.layers {
		if l.isPending() && s.pending[l.digest()] == nil {
			same := *l
			byManifest[l.Manifest] = append(byManifest[l.Manifest], &same)
		}
	}
	s.mu.Unlock()
	for _, all := range byManifest {
		st := newLazyFetch(all[0], all)
		for _, l := range all {
			info, err := s.deps.Content.ReadBlob(l.Info, metainfo.MaxInfo)
			index, _ := s.deps.Content.ReadBlob(digest.Digest(l.Index), layerindex.MaxSize) // only read-ahead needs it
			c, badInfo := newPendingLayer(l, info, index)
			if err != nil || badInfo != nil { // reads wait for the whole layer
				s.log.Warn("cannot read the info dict of a mounted layer", "digest", l.Digest, "err", errors.Join(err, badInfo))
			}
			c.isResumed, c.points = true, s.loadPoints(c)
			st.pending = append(st.pending, c)
		}
		_ = s.reserve(s.ctx, st, all) // the fetch reports a lack of space
		s.mu.Lock()
		s.startFetch(st)
		s.mu.Unlock()
	}
}

// fetchRest downloads all of image st while containers may already be reading it. It retries until it succeeds or
// fails permanently.
func (s *Starter) fetchRest(ctx context.Context, st *lazyFetch) {
	defer s.finish(st)
	var watching sync.WaitGroup
	defer watching.Wait()
	for _, c := range st.pending {
		watching.Go(func() { s.watch(ctx, c) })
	}
	backoff := retry.Backoff{Min: minBackoff, Max: maxBackoff}
	pause := headStart
	if st.upstream != "" { // reads need these downloads, which yield by themselves
		pause = 0
	}
	for ; retry.Sleep(ctx, pause); pause = backoff.Next(pause) {
		err := s.fetch(ctx, st)
		if ctx.Err() != nil {
			return
		}
		st.update(func(f *Fetch) {
			if f.Rate, f.Peers, f.Why = 0, 0, ""; err != nil {
				f.Why = err.Error()
			}
		})
		if err == nil {
			return
		}
		if isPermanent(err) {
			for _, c := range st.pending {
				if !s.finishIfComplete(ctx, c) {
					s.finishLayer(c.digest, err)
				}
			}
			return
		}
	}
}

func (s *Starter) fetch(ctx context.Context, st *lazyFetch) error {
	if st.upstream != "" {
		st.update(func(f *Fetch) { f.Why = "" })
		return s.cacheLayers(ctx, st)
	}
	opts := pull.Options{SkipRules: pull.AlreadyApproved, Progress: st.progress}
	_, err := s.deps.Pulls.Fetch(ctx, api.FetchRequest{Target: st.target}, opts)
	return err
}

// isPermanent reports whether err means that the image was revoked or does not match its signed release.
func isPermanent(err error) bool {
	rejected, ok := errors.AsType[*api.RejectedError](err)
	return errors.Is(err, ledger.ErrRevoked) || (ok && slices.ContainsFunc(rejected.Verdict.Reasons, func(r ledger.Reason) bool {
		return !r.OK && (r.Rule == ledger.RuleContent || r.Rule == ledger.RuleUnrevoked)
	}))
}

func (s *Starter) finish(st *lazyFetch) {
	st.stop()
	st.release()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.active, st.state.Manifest)
	s.saveOrders(st.pending...)
	f := st.snapshot()
	for _, c := range st.pending {
		if _, err := s.deps.Blobs.Stat(blobOf(c.Mount)); err != nil && f.Why == "" {
			return // the image was removed, or the node stops
		}
	}
	for _, l := range s.layers {
		if l.Manifest == f.Manifest && l.Broken != "" {
			f.Why = l.Broken
		}
	}
	if f.Ended, f.Rate, f.Peers = s.deps.Clock.Now().UTC(), 0, 0; f.Why == "" {
		f.Done = f.Total
	}
	s.addHistory(f)
}

func (st *lazyFetch) progress(p api.Progress) {
	if p.Step != "fetch" {
		return
	}
	st.update(func(f *Fetch) {
		st.sum.Add(p)
		f.Done, f.Rate, f.Peers, f.Why = max(f.Done, min(st.sum.Done, f.Total)), st.sum.Rate, st.sum.Peers, p.Warning
	})
}

func (st *lazyFetch) update(change func(*Fetch)) {
	st.mu.Lock()
	defer st.mu.Unlock()
	change(&st.state)
}

func (st *lazyFetch) snapshot() Fetch {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.state
}

// Fetches lists the running lazy pulls, and the latest ones that finished or were declined.
func (s *Starter) Fetches() []Fetch {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := slices.DeleteFunc(slices.Clone(s.history), func(f Fetch) bool { return s.active[f.Manifest] != nil })
	for _, st := range s.active {
		f, received := st.snapshot(), int64(0)
		for _, c := range st.pending {
			if st.upstream != "" {
				n, _ := s.downloaded(c)
				received += n
			} else if c.Packed == "" { // tar pieces do not count towards a gzip download
				received += c.received.Load()
			}
		}
		f.Done = max(f.Done, min(received, f.Total))
		all = append(all, f)
	}
	return s.addUnpackErrors(all)
}
