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

// has reports whether the log entry e releases an image of one of the uploads in l.
func (l *uploadList) has(e *ledger.Entry) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return e.Release != nil && slices.ContainsFunc(l.all, func(u *upload) bool {
		return u.author == e.Author && slices.Contains(u.roots, e.Release.Image.Digest)
	})
}

// WouldKeep predicts what the follow rules would do if author released one new image under all of names now, each
// REPO:TAG. A keeper asks this before it accepts a release.
//
// isKept reports whether a rule would keep all platforms of the image under the last of names. If that is a signature's
// tag, it is kept if its subject is kept already. displaced lists the other names whose images would no longer be kept,
// for example because a rule keeps only the newest tags.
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

// Expect tells a keeper's Pinner that author is about to release the uploaded images roots. The log entries of those
// releases then do not cause the whole wanted set to be computed again.
//
// Call keep once the releases are stored, or storing them has failed. It protects the images that the rules want from
// eviction, even by a collection that is already running. That protection need not be saved, because each collection
// starts by computing the wanted set from the rules and the whole log.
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

// keepUpload protects those of u's images that are wanted or replaced, using only an excerpt of the log. It asks for
// the whole wanted set to be computed again only if a wanted image still has to be fetched.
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
	default: // the channel is full; the checks are scheduled when the whole set is next computed
	}
	return nil
}

// keptAmong computes the wanted images and the replaced releases from f, and returns only those whose digest is in
// images.
func keptAmong(f wantedFacts, images map[digest.Digest]bool) (wanted, replaced []wantedImage) {
	wanted = wantedImages(f)
	replaced = replacedImages(f, wanted)
	isOther := func(w wantedImage) bool { return !images[w.digest] }
	return slices.DeleteFunc(wanted, isOther), slices.DeleteFunc(replaced, isOther)
}

// excerptFacts returns the facts that decide which of author's images are wanted, with only an excerpt of her log. fill
// selects that excerpt. decided holds the images for which the excerpt gives the same result as the whole log.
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
