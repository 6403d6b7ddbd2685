package retention

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// An upload holds the images that an author is about to release through this keeper.
type upload struct {
	author ledger.AuthorID
	roots  []digest.Digest
}

type uploadList struct {
	mu  sync.Mutex
	all []*upload
}

func (l *uploadList) add(u *upload) (remove func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, u)
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.all = slices.DeleteFunc(l.all, func(other *upload) bool { return other == u })
	}
}

// has reports whether e releases an uploaded image.
func (l *uploadList) has(e *ledger.Entry) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return e.Release != nil && slices.ContainsFunc(l.all, func(u *upload) bool {
		return u.author == e.Author && slices.Contains(u.roots, e.Release.Image.Digest)
	})
}

// WouldKeep reports whether a follow rule would keep all platforms of the last of names, if author released one image
// under all of them now. A name is REPO:TAG. The tag of a signature is kept if its subject is kept already. displaced
// has the other names whose images would no longer be kept.
func (pn *Pinner) WouldKeep(
	ctx context.Context, author ledger.AuthorID, names ...string,
) (isKept bool, displaced []string, err error) {
	f, _, err := pn.excerptFacts(ctx, author, func(e *excerpt) { e.addForecast(names) })
	if err != nil {
		return false, nil, err
	}
	isKept, displaced = forecast(f, names...)
	return isKept, displaced, nil
}

// Expect announces that author is about to release the uploaded images roots. Call keep once they are stored, or that
// has failed. It protects the wanted ones from eviction, also by a collection that is running. It need not save
// anything, because each collection starts by computing the wanted set from the rules and the whole log.
func (pn *Pinner) Expect(author ledger.AuthorID, roots []digest.Digest) (keep func(context.Context) error) {
	u := &upload{author, roots}
	remove := pn.uploads.add(u)
	return func(ctx context.Context) error {
		remove()
		if err := pn.keepUpload(ctx, u); err != nil {
			pn.deps.PinState.Pins.wake()
			return fmt.Errorf("keeping the images of %s: %w", author, err)
		}
		return nil
	}
}

// keepUpload adds u's images to the wanted set. It schedules a full update only if that has work for the queue.
func (pn *Pinner) keepUpload(ctx context.Context, u *upload) error {
	pn.wantedMu.Lock()
	defer pn.wantedMu.Unlock()
	set := pn.deps.PinState.wanted.Load()
	set.isStale.Store(true)
	if len(u.roots) == 0 {
		return nil
	}
	f, decided, err := pn.excerptFacts(ctx, u.author, func(e *excerpt) { e.addWithReferrers(u.roots) })
	if err != nil {
		return err
	}
	wanted, replaced := keptAmong(f, decided)
	set.tally.addUploads(wanted)
	for _, w := range slices.Concat(wanted, replaced) {
		if w.needsNoPin() {
			set.uploaded.Store(w.infohash, true)
		}
	}
	if slices.ContainsFunc(pn.fetchesFor(ctx, wanted), func(job wantedFetch) bool { return !job.isDone }) {
		pn.deps.PinState.Pins.wake()
		return nil
	}
	select {
	case pn.wantedAdded <- wanted:
	default: // the next full update starts their checks
	}
	return nil
}

// keptAmong returns those of the images that are wanted, and those that are replaced.
func keptAmong(f wantedFacts, images map[digest.Digest]bool) (wanted, replaced []wantedImage) {
	wanted = wantedImages(f)
	replaced = replacedImages(f, wanted)
	isOther := func(w wantedImage) bool { return !images[w.digest] }
	return slices.DeleteFunc(wanted, isOther), slices.DeleteFunc(replaced, isOther)
}

// excerptFacts returns facts with the excerpt of author's log that fill selects, and the images that they decide.
func (pn *Pinner) excerptFacts(
	ctx context.Context, author ledger.AuthorID, fill func(*excerpt),
) (f wantedFacts, decided map[digest.Digest]bool, _ error) {
	reasons, err := pn.reasonsByAuthor()
	if err != nil {
		return f, nil, err
	}
	f = pn.withDiskState(ctx, reasons[author])
	err = pn.releases.withIndex(ctx, author, func(log *releaseIndex) {
		e := newExcerpt(log, f)
		fill(e)
		f.releases, decided = e.releases(), e.images
	})
	return f, decided, err
}
