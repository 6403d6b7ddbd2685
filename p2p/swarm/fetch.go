package swarm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anacrolix/torrent"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

const (
	// watchdogInterval is how often a fetch reports progress, redials and checks for stalled peers.
	watchdogInterval = 200 * time.Millisecond
)

// A fetch is the state of a running Job.
type fetch struct {
	s     *Swarm
	job   swarmdefs.Job
	t     *torrent.Torrent
	blame *blame
	peers *peerSet
	// coDownloaders are the nodes with which this fetch divides the pieces of standard BitTorrent seeders.
	coDownloaders *coDownloaders
	available     availability
	chunk         int64 // request size in bytes
	began         time.Time

	activeWebSeeds atomic.Int32 // web seeds still in use
	fromWeb        atomic.Int64 // bytes from web seeds that are not yet counted as progress
	saved          atomic.Int64 // bytes saved by compression
	refused        atomic.Bool  // a rejected request may need reassigning
	failed         chan error   // receives the first fatal error
	wake           chan struct{}

	mu            sync.Mutex
	meta          *metadata       // tracks the download of the info dict; nil once that is known
	partial       *partialStorage // the file being downloaded; nil until the info dict is known
	arrived       int64           // bytes received
	lastVerified  time.Time       // time of the last verified piece; initially the start
	lastProgress  time.Time       // when Job.LeastRate was last met; zero if never
	progressBytes int64           // bytes received since the download last counted as progressing
	begun         bool            // at least one piece is verified
}

// Fetch downloads a torrent into the file Job.Partial. It returns when all pieces are verified and, for a layer, the
// digest matches. It does not fsync the file.
//
// Existing data in the file is verified and reused. The file is kept if the fetch fails with a context error,
// syscall.ENOSPC or one of this package's errors, except that ErrWrongContent removes it.
//
// A fetched layer stays loaded and is served from the file, even after a rename, until it is idle or Unseed is called.
func (s *Swarm) Fetch(ctx context.Context, job swarmdefs.Job) (swarmdefs.Result, error) {
	if err := validateJob(job); err != nil {
		return swarmdefs.Result{}, err
	}
	f, err := s.beginFetch(job)
	if err != nil {
		return swarmdefs.Result{}, fmt.Errorf("fetching %s: %w", job.Infohash, err)
	}
	res, err := f.run(ctx)
	f.peers.reportUnresponsive(time.Now())
	s.endFetch(f, err == nil)
	f.blame.clearAllSenders()
	if err != nil {
		return res, fmt.Errorf("fetching %s: %w", job.Infohash, err)
	}
	f.report()
	return res, nil
}

// beginFetch adds the torrent without storage, so that no data is requested before the info dict is checked.
func (s *Swarm) beginFetch(job swarmdefs.Job) (*fetch, error) {
	if job.Info != nil {
		if metainfo.InfohashOf(job.Info) != job.Infohash {
			return nil, fmt.Errorf("%w: it has infohash %s", metainfo.ErrBadInfo, metainfo.InfohashOf(job.Info))
		}
		if _, err := checkJobInfo(job, job.Info); err != nil {
			return nil, err
		}
	}
	f := newFetch(s, job)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, ErrClosed
	}
	if e := s.open[job.Infohash]; e != nil {
		if e.fetching {
			return nil, ErrBusy
		}
		s.drop(job.Infohash, e) // the caller says that the content is missing
	}
	s.fetchMu.Lock()
	s.fetches[job.Infohash] = f
	s.fetchMu.Unlock()
	f.t, _ = s.cl.AddTorrentOpt(torrent.AddTorrentOpts{
		InfoHash:         [20]byte(job.Infohash),
		InfoBytes:        job.Info,
		ChunkSize:        chunkSize(int(f.chunk)),
		DeferStorageOpen: true,
	})
	if job.TakeOnly {
		f.t.DisallowDataUpload()
	}
	f.t.SetOnWriteChunkError(f.cannotWrite)
	s.open[job.Infohash] = &loadedTorrent{t: f.t, lastUsed: time.Now(), fetching: true}
	return f, nil
}

// endFetch unloads f's torrent, unless the fetch succeeded (ok) and the torrent is a layer that may be seeded.
func (s *Swarm) endFetch(f *fetch, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ih := f.job.Infohash
	e := s.open[ih]
	if e == nil || e.t != f.t {
		return // already unloaded by Close
	}
	if _, layer := metainfo.AlgorithmOf(f.job.Name); !ok || !layer || s.closed || f.job.TakeOnly || e.unseeded {
		s.drop(ih, e)
		return
	}
	e.fetching = false
	e.lastUsed = time.Now()
}

func newFetch(s *Swarm, job swarmdefs.Job) *fetch {
	f := &fetch{
		s:             s,
		job:           job,
		blame:         newBlame(),
		coDownloaders: newCoDownloaders(),
		began:         time.Now(),
		failed:        make(chan error, 1),
		wake:          make(chan struct{}, 1),
		meta:          newMetadata(job, time.Now()),
	}
	f.lastVerified = f.began
	f.chunk = nodeChunk
	if allowsClients(job) {
		f.chunk = standardChunk
	}
	f.activeWebSeeds.Store(int32(len(f.webSeeds())))
	f.peers = newPeerSet(f)
	f.blame.onVerified = func(peer string, n int64) {
		s.cfg.Observe(peer, swarmdefs.Event{Kind: swarmdefs.Verified, Infohash: job.Infohash, Bytes: n})
		f.peers.markUseful(peer)
		s.trusted.account(peer).addVerified(n)
		s.trust(peer)
	}
	f.blame.onReused = func(peer string, n int64) { s.trusted.account(peer).addVerified(n) } // reused bytes earn request credit too
	f.blame.onGuilty = func(peer string) {
		s.log.Info("peer sent wrong bytes", "peer", peer, "infohash", job.Infohash)
		for _, came := range f.flows(peer) {
			came.close()
		}
		s.ban(peer)
		f.reportError(peer, metainfo.ErrWrongPiece)
		s.cfg.Observe(peer, swarmdefs.Event{Kind: swarmdefs.BadPiece, Infohash: job.Infohash})
		f.peers.expel(peer)
	}
	f.blame.onPending = func(peer string, n int64) { s.trusted.account(peer).addUnverified(n) }
	f.blame.onSuspect = s.trusted.onSuspect
	f.blame.isolate = f.peers.isolate
	return f
}

// fail ends the fetch; only the first reason counts.
func (f *fetch) fail(err error) {
	select {
	case f.failed <- err:
	default:
	}
}

func (f *fetch) cannotWrite(err error) { f.fail(fmt.Errorf("writing download: %w", err)) }

// checkJobInfo verifies that an info dict matches the job and returns its layout.
func checkJobInfo(j swarmdefs.Job, info []byte) (*metainfo.Layout, error) {
	l, err := metainfo.Parse(info)
	if err != nil {
		return nil, err
	}
	if l.Name != j.Name {
		return nil, fmt.Errorf("%w: its name is %.140q", metainfo.ErrBadInfo, l.Name)
	}
	if j.Size > 0 && l.Size != j.Size {
		return nil, fmt.Errorf("%w: its size is %d instead of %d", metainfo.ErrBadInfo, l.Size, j.Size)
	}
	if _, layer := metainfo.AlgorithmOf(j.Name); layer && len(l.Files[0].Path) > 0 {
		return nil, fmt.Errorf("%w: it is not a single file", metainfo.ErrBadInfo)
	}
	if j.Check != nil {
		if err := j.Check(info); err != nil {
			return nil, fmt.Errorf("%w: %w", metainfo.ErrBadInfo, err)
		}
	}
	return l, nil
}

// run obtains the info dict, downloads the pieces and checks the digest.
func (f *fetch) run(ctx context.Context) (swarmdefs.Result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer f.coDownloaders.end()
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	background.Go(func() { f.watchdog(ctx) })
	background.Go(func() { f.announce(ctx) })
	if f.job.Info == nil {
		for _, base := range f.webSeeds() {
			background.Go(func() { f.fetchWebInfo(ctx, base) })
		}
	}

	info, l, err := f.awaitInfo(ctx)
	if err != nil {
		return swarmdefs.Result{}, err
	}
	p, err := f.start(ctx, l)
	if err != nil {
		return swarmdefs.Result{}, err
	}
	f.runWebSeeds(ctx, p, background.Go)
	alg, layer := metainfo.AlgorithmOf(f.job.Name)
	passed := make(chan error, 1)
	if !layer || f.job.Content == nil {
		passed <- nil
	} else {
		background.Go(func() { passed <- streamVerified(ctx, p, f.job.Content) })
	}
	if err := f.await(ctx, p.complete); err != nil {
		return f.result(info, p), err
	}
	res := f.result(info, p)
	if err := <-passed; err != nil {
		return res, f.cause(ctx, err)
	}
	if layer {
		if want := digest.NewDigestFromEncoded(alg, f.job.Name); res.Digest != want {
			return res, f.wrongContent(want, res)
		}
	}
	return res, nil
}

// awaitInfo waits for the info dict and checks it against the job.
func (f *fetch) awaitInfo(ctx context.Context) ([]byte, *metainfo.Layout, error) {
	if err := f.await(ctx, f.t.GotInfo()); err != nil {
		return nil, nil, err
	}
	info := f.t.Metainfo().InfoBytes
	if metainfo.InfohashOf(info) != f.job.Infohash {
		return nil, nil, fmt.Errorf("%w: it is not version 1", metainfo.ErrBadInfo)
	}
	l, err := checkJobInfo(f.job, info)
	return info, l, err
}

// start opens the partly downloaded file and requests the pieces that it lacks.
func (f *fetch) start(ctx context.Context, l *metainfo.Layout) (*partialStorage, error) {
	p, err := openPartial(f.job.Partial, l, f.cannotWrite)
	if err != nil {
		return nil, err
	}
	p.writer.onPiece = f.s.hasher.add
	p.assumeVerified(f.job.Verified)
	p.setMissing(f.job.Missing)
	p.blame = f.blame
	p.onVerified = f.progressed
	p.onWritten = f.verifyProbationPiece
	f.blame.setPieces(l.PieceLength, l.Size)
	f.mu.Lock()
	f.meta, f.partial = nil, p
	f.mu.Unlock()
	f.peers.isolate(false)
	me := f.s.cl.PeerID()
	f.coDownloaders.begin(l, string(me[:]))
	if err := f.t.OpenStorage(ctx, p); err != nil {
		_ = p.writer.Close()
		return nil, f.cause(ctx, err)
	}
	f.prioritizeReadAhead()
	f.want()
	return p, nil
}

func (f *fetch) progressed(piece int, done int64) {
	f.s.fragments.forget(f.job.Infohash, piece)
	if f.job.Reached != nil {
		f.job.Reached(done)
	}
	f.coDownloaders.withShare(func(s *superseed.Share, now time.Time) { s.Got(piece, now) })
	f.mu.Lock()
	f.lastVerified = time.Now()
	f.progressBytes = 0
	first := !f.begun
	f.begun = true
	f.mu.Unlock()
	if first || f.job.Near != nil {
		f.wakeWatchdog()
	}
}

// await returns nil once the stage channel is closed. It returns an error if the fetch fails, the torrent or swarm is
// closed, or ctx is done first.
func (f *fetch) await(ctx context.Context, stage <-chan struct{}) error {
	select {
	case <-stage:
		return nil
	case err := <-f.failed:
		return err
	case <-f.t.Closed():
		return f.cause(ctx, ErrClosed)
	case <-f.s.ctx.Done():
		return ErrClosed
	case <-ctx.Done():
		return f.cause(ctx, context.Cause(ctx))
	}
}

// cause returns the root cause of a failed fetch. An error passed to fail, such as a disk error, takes precedence over
// the context's error, which takes precedence over err. A timeout is wrapped with ErrNoPeers or ErrStalled where they
// apply.
func (f *fetch) cause(ctx context.Context, err error) error {
	select {
	case first := <-f.failed:
		return first
	default:
	}
	if cerr := context.Cause(ctx); cerr != nil {
		err = cerr
	}
	if errors.Is(err, context.DeadlineExceeded) {
		if reason := f.stallError(); reason != nil {
			return fmt.Errorf("%w: %w", reason, err)
		}
	}
	return err
}

// stallError returns ErrNoPeers or ErrStalled if the fetch is not progressing, and nil otherwise.
func (f *fetch) stallError() error {
	f.mu.Lock()
	nothing := f.arrived == 0 && f.partial == nil
	quiet := time.Since(f.lastVerified) > watchdogInterval
	f.mu.Unlock()
	switch {
	case f.peers.size() == 0 || nothing:
		return swarmdefs.ErrNoPeers
	case quiet:
		return swarmdefs.ErrStalled
	}
	return nil
}

func (f *fetch) wrongContent(want digest.Digest, res swarmdefs.Result) error {
	err := error(&ContentError{Want: want, Got: res.Digest, From: res.FromPeers})
	if rerr := os.Remove(f.job.Partial); rerr != nil {
		err = errors.Join(err, fmt.Errorf("removing it: %w", rerr))
	}
	return err
}

func (f *fetch) result(info []byte, p *partialStorage) swarmdefs.Result {
	_, resumed := p.progress()
	return swarmdefs.Result{
		Info:      info,
		Digest:    p.wholeDigest(),
		Size:      p.layout.Size,
		Resumed:   resumed,
		FromPeers: f.blame.credits(),
		Saved:     f.saved.Load(),
		Files:     p.layout.Files,
		Have:      p.verifiedExtents(),
	}
}

// fetchOf returns a torrent's fetch, or nil. A finished fetch remains while its torrent is loaded.
func (s *Swarm) fetchOf(ih metainfo.Infohash) *fetch {
	s.fetchMu.RLock()
	defer s.fetchMu.RUnlock()
	return s.fetches[ih]
}
