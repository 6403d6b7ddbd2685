package authorlog

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// cachedVerdict records whether an image may be served to others, and the authors whose log entries that decision
// depends on.
type cachedVerdict struct {
	ok      bool
	authors []ledger.AuthorID
	at      time.Time // when the verdict was computed
}

// verdictTTL is how long the decision whether an image may be served is cached, if the policy sets a maximum age for
// witnesses' cosignatures.
const verdictTTL = time.Second

// VerdictCache caches whether images may be served, until an event invalidates the results.
type VerdictCache struct {
	Changed chan struct{} // signalled when cached results are dropped, so that local images are rechecked

	mu    sync.RWMutex
	known map[metainfo.Infohash]cachedVerdict
	epoch int
}

// NewVerdictCache returns an empty cache.
func NewVerdictCache() *VerdictCache {
	return &VerdictCache{Changed: make(chan struct{}, 1), known: map[metainfo.Infohash]cachedVerdict{}}
}

// get returns the cached decision whether image ih may be served, if any. epoch counts the cache's invalidations; pass
// it to set, so that an outdated result is not stored.
func (v *VerdictCache) get(ih metainfo.Infohash) (is cachedVerdict, known bool, epoch int) {
	v.mu.RLock()
	defer v.mu.RUnlock()
	is, known = v.known[ih]
	return is, known, v.epoch
}

// IsRefused reports whether the cache holds a decision not to serve image ih.
func (v *VerdictCache) IsRefused(ih metainfo.Infohash) bool {
	is, known, _ := v.get(ih)
	return known && !is.ok
}

// Epoch returns a counter that increases with every invalidation.
func (v *VerdictCache) Epoch() int {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.epoch
}

// set caches the decision whether image ih may be served. It does nothing if the cache was invalidated after the
// caller read the counter epoch.
func (v *VerdictCache) set(ih metainfo.Infohash, is cachedVerdict, epoch int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if epoch == v.epoch {
		v.known[ih] = is
	}
}

// Invalidate drops all cached verdicts.
func (v *VerdictCache) Invalidate() {
	v.mu.Lock()
	v.epoch++
	clear(v.known)
	v.mu.Unlock()
	v.notify()
}

// invalidateAuthor drops the cached verdicts that depend on author's log.
func (v *VerdictCache) invalidateAuthor(author ledger.AuthorID) {
	v.mu.Lock()
	v.epoch++
	maps.DeleteFunc(v.known, func(_ metainfo.Infohash, is cachedVerdict) bool { return slices.Contains(is.authors, author) })
	v.mu.Unlock()
	v.notify()
}

// OnRelease drops the verdict on an image that has a new release, unless it may be served already.
func (v *VerdictCache) OnRelease(ih metainfo.Infohash) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.epoch++
	if !v.known[ih].ok {
		delete(v.known, ih)
		v.notify()
	}
}

func (v *VerdictCache) notify() {
	select {
	case v.Changed <- struct{}{}:
	default: // a signal is already pending
	}
}

// MayServe reports whether the local image ih may be served to others. It may if at least one log entry that releases
// or shares it passes validation.
func (j *Validator) MayServe(ctx context.Context, ih metainfo.Infohash) bool {
	old, known, epoch := j.Verdicts.get(ih)
	if known && (j.Rule.MaxAge == 0 || j.deps.Clock.Now().Sub(old.at).Abs() < verdictTTL) {
		return old.ok
	}
	v, err := j.computeVerdict(ctx, ih)
	if err != nil {
		j.log.Warn("cannot check whether an image may be served", "infohash", ih, "err", err)
		return false
	}
	if len(v.authors) > 0 { // otherwise its entries may still await indexing, and no author's would invalidate it
		j.Verdicts.set(ih, v, epoch)
	}
	return v.ok
}

// authorizingEntries returns the log entries that could permit serving an image: its releases, then this node's share,
// then other shares.
func (j *Validator) authorizingEntries(ih metainfo.Infohash) ([]store.EntryAt, error) {
	var all []store.EntryAt
	releases, err := j.deps.Store.ReleasesOf(ih.String())
	for _, at := range releases {
		all = append(all, store.EntryAt(at))
	}
	for _, author := range []ledger.AuthorID{j.deps.Me.ID, ""} {
		shares, serr := j.deps.Store.Shares(ih.String(), author, 1)
		all, err = append(all, shares...), errors.Join(err, serr)
	}
	return all, err
}

// Rejection returns a RejectedError that explains why an image may not be served, based on its last release or share.
// It returns nil if that entry is accepted or there is none.
func (j *Validator) Rejection(ctx context.Context, ih metainfo.Infohash) error {
	places, err := j.authorizingEntries(ih)
	if err != nil || len(places) == 0 {
		return err
	}
	last := places[len(places)-1]
	p, err := j.deps.Ledger.Prove(ctx, last.Author, last.Index)
	if err != nil {
		return err
	}
	v := j.Verdict(ctx, ledger.Claim{Proved: p, Infohash: ih.String()})
	if v.Accepted {
		return nil
	}
	return &errdefs.RejectedError{Verdict: v}
}

// computeVerdict checks the releases and shares of an image until it finds one that is accepted.
func (j *Validator) computeVerdict(ctx context.Context, ih metainfo.Infohash) (cachedVerdict, error) {
	v := cachedVerdict{at: j.deps.Clock.Now()}
	places, err := j.authorizingEntries(ih)
	if err != nil {
		return v, err
	}
	for _, at := range places {
		p, err := j.deps.Ledger.Prove(ctx, at.Author, at.Index)
		if errors.Is(err, ledger.ErrNotFound) {
			continue // the entry belongs to an abandoned history
		}
		if err != nil {
			return v, err
		}
		v.authors = append(v.authors, at.Author)
		if v.ok = j.Verdict(ctx, ledger.Claim{Proved: p, Infohash: ih.String()}).Accepted; v.ok {
			break
		}
	}
	return v, ctx.Err()
}

// Invalidate drops all cached verdicts. Call it after any event that may change whether an image can be served.
func (j *Validator) Invalidate() {
	j.Verdicts.Invalidate()
}

// InvalidateAuthor drops the cached verdicts on one author's images, for example after new cosignatures.
func (j *Validator) InvalidateAuthor(author ledger.AuthorID) {
	j.Verdicts.invalidateAuthor(author)
}
