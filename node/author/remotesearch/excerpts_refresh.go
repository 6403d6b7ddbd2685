package remotesearch

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// refreshPause is the time between two refreshes, of any excerpts.
	refreshPause = 2 * time.Second
	// An excerpt is refreshed when more entries of its log were refused, and after pollInterval, because nodes do not
	// forward such entries. One author gets refreshBurst refreshes at once, and one more per refreshInterval.
	pollInterval    = 15 * time.Minute
	refreshInterval = 5 * time.Minute
	refreshBurst    = 5
	// All excerpts together are downloaded at this many bytes a second.
	downloadRate, downloadBurst = 64 << 10, 16 * maxResponse

	maxSources    = 4
	lookupTimeout = 5 * time.Second
	sourceTimeout = 20 * time.Second
	trimInterval  = time.Minute
)

// A refresher keeps Excerpts current.
type refresher struct {
	excerpts  *Excerpts
	client    *Client
	downloads *rate.Limiter
	schedules map[ledger.AuthorID]*schedule
}

func newRefresher(x *Excerpts) *refresher {
	return &refresher{x, x.deps.Client, rate.NewLimiter(downloadRate, downloadBurst), map[ledger.AuthorID]*schedule{}}
}

type schedule struct {
	last      time.Time // when the last refresh began
	isPending bool      // the log is new, or a source failed
	hasTexts  bool      // a source has answered for the texts of the stored excerpt since the node started
	rate      *rate.Limiter
}

// Run loads the saved excerpts, and keeps those of all oversized logs current until ctx ends.
func (x *Excerpts) Run(ctx context.Context) {
	defer x.closeIndex()
	if err := x.load(ctx); err != nil {
		x.log.Warn("cannot load the excerpts of logs", "err", err)
	}
	r := newRefresher(x)
	trims := rate.Sometimes{Interval: trimInterval}
	for x.cfg.FullIndex && retry.Sleep(ctx, refreshPause) {
		err := r.refreshNext(ctx)
		trims.Do(func() { err = errors.Join(err, x.trim()) })
		if err != nil && ctx.Err() == nil {
			x.log.Warn("cannot update the excerpts of logs", "err", err)
		}
	}
}

// next returns the author with the oldest due refresh, or "".
func (r *refresher) next() (next ledger.AuthorID) {
	refused := map[ledger.AuthorID]time.Time{}
	for author := range r.excerpts.stored {
		refused[author] = time.Time{}
	}
	maps.Copy(refused, r.excerpts.deps.Quotas.Oversized())
	maps.DeleteFunc(r.schedules, func(author ledger.AuthorID, _ *schedule) bool {
		_, ok := refused[author]
		return !ok
	})
	for author, at := range refused {
		s := r.schedules[author]
		if s == nil { // it joins the end of the queue, so that a flood of new authors cannot starve the others
			s = &schedule{
				last:      time.Now(),
				isPending: true,
				rate:      rate.NewLimiter(rate.Every(refreshInterval), refreshBurst),
			}
			r.schedules[author] = s
		}
		isDue := s.isPending || !at.Before(s.last) || time.Since(s.last) >= pollInterval
		if isDue && s.rate.Tokens() >= 1 && (next == "" || s.last.Before(r.schedules[next].last)) {
			next = author
		}
	}
	return next
}

// refreshNext asks the sources of one log for a better excerpt. Only local failures are errors.
func (r *refresher) refreshNext(ctx context.Context) error {
	author := r.next()
	if author == "" {
		return nil
	}
	s := r.schedules[author]
	s.rate.Allow()
	s.last, s.isPending = time.Now(), false
	if r.excerpts.deps.Quotas.FreeBytes() <= 0 {
		return nil
	}
	lookup, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	sources := slices.Collect(r.excerpts.deps.Sources(lookup, author, maxSources))
	s.isPending = len(sources) == 0
	for _, p := range sources {
		v, err := r.fetch(ctx, author, p)
		if v == nil && err == nil && !s.hasTexts {
			v, err = r.fetchTexts(ctx, author, p)
		}
		if v != nil {
			s.hasTexts = err == nil
		}
		s.isPending = s.isPending || err != nil
		if !peers.IsRefusal(err) { // a peer may decline
			r.client.penalize(p, err)
		}
		if v == nil {
			continue
		}
		if err := errors.Join(r.excerpts.save(v), r.excerpts.trim()); err != nil {
			return err
		}
	}
	return nil
}

// fetch returns p's excerpt of author's log, or nil if that is no better than what this node has.
func (r *refresher) fetch(ctx context.Context, author ledger.AuthorID, p peer.ID) (*verifiedExcerpt, error) {
	have := r.excerpts.stored[author].excerptRequest
	if log, _ := storedVersion(r.client.deps.Ledger, author); !log.before(have.version) {
		log.Size++ // an excerpt of the stored log would add nothing
		have = excerptRequest{logVersion{author, log}, -1}
	}
	request, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	b, err := r.client.deps.Net.Request(request, p, opExcerpt, peers.Encode(have))
	if err != nil {
		return nil, err
	}
	if err := r.downloads.WaitN(ctx, len(b)); err != nil {
		return nil, err
	}
	v, err := r.client.decodeExcerpt(ctx, author, b)
	if v == nil || !have.isWorseThan(v.excerptRequest) {
		return nil, err
	}
	return v, r.client.addTexts(request, p, v.results) // its releases are proven even after an error
}

// fetchTexts returns the stored excerpt of author's log with the texts that p adds, or nil if there is no excerpt. An
// excerpt may have been saved without some of its texts, and its log may never grow again.
func (r *refresher) fetchTexts(ctx context.Context, author ledger.AuthorID, p peer.ID) (*verifiedExcerpt, error) {
	v := r.excerpts.saved(ctx, author)
	if v == nil || ctx.Err() != nil { // it may be incomplete then
		return nil, nil
	}
	request, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	return v, r.client.addTexts(request, p, v.results)
}
