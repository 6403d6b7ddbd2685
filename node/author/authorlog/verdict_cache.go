package authorlog

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// cachedVerdict records whether an image may be served to others, and the authors whose log entries that decision
// depends on.
type cachedVerdict struct {
	ok      bool
	authors []ledger.AuthorID
	repo    string    // the repository of the accepted entry; "" if there is none, or if its proof was checked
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
	// releases counts the calls of OnRelease, which increase epoch too.
	releases int
	// dropped lists the images whose verdicts were dropped since TakeDropped, unless droppedAll is set.
	dropped    []metainfo.Infohash
	droppedAll bool
}

// maxDropped limits the list of dropped verdicts. With more, all images are checked again.
const maxDropped = 1024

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

// Revocations returns a counter that increases with every event that may have made a valid release invalid.
func (j *Validator) Revocations() int {
	v := j.Verdicts
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.epoch - v.releases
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
	v.droppedAll = true
	v.mu.Unlock()
	v.notify()
}

// invalidateAuthor drops the cached verdicts that depend on author's log.
func (v *VerdictCache) invalidateAuthor(author ledger.AuthorID) {
	v.invalidateIf(func(is cachedVerdict) bool { return slices.Contains(is.authors, author) })
}

// InvalidateRepo drops the cached verdicts that the revocation of one of repo's tags may have changed. Such a
// revocation ends no release of another repository.
func (v *VerdictCache) InvalidateRepo(repo string) {
	v.invalidateIf(func(is cachedVerdict) bool { return is.repo == repo || is.repo == "" })
}

// invalidateIf drops the cached verdicts that isStale selects. All images are reviewed, since some may have no verdict.
func (v *VerdictCache) invalidateIf(isStale func(cachedVerdict) bool) {
	v.mu.Lock()
	v.epoch++
	maps.DeleteFunc(v.known, func(_ metainfo.Infohash, is cachedVerdict) bool { return isStale(is) })
	v.droppedAll = true
	v.mu.Unlock()
	v.notify()
}

// OnRelease drops the verdict on an image that has a new release, unless it may be served already.
func (v *VerdictCache) OnRelease(ih metainfo.Infohash) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.epoch++
	v.releases++
	if !v.known[ih].ok {
		v.drop(ih)
	}
}

// invalidateImages drops the cached verdicts on images.
func (v *VerdictCache) invalidateImages(images []metainfo.Infohash) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.epoch++
	for _, ih := range images {
		v.drop(ih)
	}
}

// drop drops the verdict on one image. The caller holds mu.
func (v *VerdictCache) drop(ih metainfo.Infohash) {
	delete(v.known, ih)
	if len(v.dropped) < maxDropped {
		v.dropped = append(v.dropped, ih)
	} else {
		v.droppedAll = true
	}
	v.notify()
}

// TakeDropped returns the images whose verdicts were dropped since the last call. If all is true, any may have been.
// Only the receiver of Changed may call it.
func (v *VerdictCache) TakeDropped() (images []metainfo.Infohash, all bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	images, all = v.dropped, v.droppedAll
	v.dropped, v.droppedAll = nil, false
	return images, all
}

func (v *VerdictCache) notify() {
	select {
	case v.Changed <- struct{}{}:
	default: // a signal is already pending
	}
}
