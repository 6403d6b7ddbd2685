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

// cachedVerdict says whether an image may be given, and whose releases were asked.
type cachedVerdict struct {
	ok      bool
	authors []ledger.AuthorID
	at      time.Time // when it was asked for
}

// verdictTTL is how long a verdict counts where cosignatures grow too old by themselves.
const verdictTTL = time.Second

// VerdictCache are those on images, as far as somebody asked, until something is
// heard that may change them.
type VerdictCache struct {
	Changed chan struct{} // what is held must be looked at anew

	mu    sync.RWMutex
	known map[metainfo.Infohash]cachedVerdict
	epoch int
}

// NewVerdictCache knows none yet.
func NewVerdictCache() *VerdictCache {
	return &VerdictCache{Changed: make(chan struct{}, 1), known: map[metainfo.Infohash]cachedVerdict{}}
}

// get is the verdict on an image, if it is known.
func (v *VerdictCache) get(ih metainfo.Infohash) (is cachedVerdict, known bool, epoch int) {
	v.mu.RLock()
	defer v.mu.RUnlock()
	is, known = v.known[ih]
	return is, known, v.epoch
}

// Epoch changes whenever a verdict may have.
func (v *VerdictCache) Epoch() int {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.epoch
}

// set keeps a verdict that was asked for in an epoch.
func (v *VerdictCache) set(ih metainfo.Infohash, is cachedVerdict, epoch int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if epoch == v.epoch {
		v.known[ih] = is
	}
}

// Invalidate begins another epoch.
func (v *VerdictCache) Invalidate() {
	v.mu.Lock()
	v.epoch++
	clear(v.known)
	v.mu.Unlock()
	v.notify()
}

// invalidateAuthor does so for the images that an author released.
func (v *VerdictCache) invalidateAuthor(author ledger.AuthorID) {
	v.mu.Lock()
	v.epoch++
	maps.DeleteFunc(v.known, func(_ metainfo.Infohash, is cachedVerdict) bool { return slices.Contains(is.authors, author) })
	v.mu.Unlock()
	v.notify()
}

func (v *VerdictCache) notify() {
	select {
	case v.Changed <- struct{}{}:
	default: // it will be looked at anyway
	}
}

// MayServe reports whether some release of a held image is accepted, or something that shares
// it.
func (j *Validator) MayServe(ctx context.Context, ih metainfo.Infohash) bool {
	old, known, epoch := j.Verdicts.get(ih)
	if known && (j.Rule.MaxAge == 0 || j.deps.Clock.Now().Sub(old.at).Abs() < verdictTTL) {
		return old.ok
	}
	v, err := j.computeVerdict(ctx, ih)
	if err != nil {
		j.log.Warn("cannot check whether an image may be shared", "infohash", ih, "err", err)
		return false
	}
	j.Verdicts.set(ih, v, epoch)
	return v.ok
}

// authorizingEntries are the entries by which an image may be given: its releases, and after these what
// shares it, this node's own first.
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

// Rejection is the verdict against the newest release of an image that may not be given; nil
// where there is none.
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

// computeVerdict asks for the verdict on the releases of an image, and on what shares it, until
// one is accepted.
func (j *Validator) computeVerdict(ctx context.Context, ih metainfo.Infohash) (cachedVerdict, error) {
	v := cachedVerdict{at: j.deps.Clock.Now()}
	places, err := j.authorizingEntries(ih)
	if err != nil {
		return v, err
	}
	for _, at := range places {
		p, err := j.deps.Ledger.Prove(ctx, at.Author, at.Index)
		if errors.Is(err, ledger.ErrNotFound) {
			continue // it was of a history that was given up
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

// Invalidate has the doors ask again, because an author said or did something
// that may change the verdict on what is held.
func (j *Validator) Invalidate() {
	j.Verdicts.Invalidate()
}

// InvalidateAuthor does so for the images of one author, of whose log witnesses have
// seen more.
func (j *Validator) InvalidateAuthor(author ledger.AuthorID) {
	j.Verdicts.invalidateAuthor(author)
}
