package documents

import (
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// Prefetch starts downloading an image's attached documents, such as its README, in the background. Call wait once the
// image is downloaded: it blocks briefly so that the documents can finish too. Errors are ignored.
func (r *Service) Prefetch(author ledger.AuthorID, image digest.Digest, infohash string) (wait func()) {
	var waits []func()
	for _, kind := range kinds {
		s, err := r.Of(kind, author, image)
		if err != nil {
			r.log.Warn("cannot check which documents an image has", "image", image, "err", err)
		}
		if s != nil {
			waits = append(waits, r.prefetch(*s, infohash))
		}
	}
	for s := range r.inheritedBy(author, image) {
		waits = append(waits, r.prefetch(s, infohash))
	}
	return func() {
		for _, wait := range waits {
			wait()
		}
	}
}

func (r *Service) prefetch(s Signed, infohash string) (wait func()) {
	if b, err := r.load(s.Kind, s.Author, s.Image, s.Document.Digest); b != nil || err != nil {
		return func() {}
	}
	t, leave, err := r.startFetch(s, infohash)
	if err != nil {
		return func() {}
	}
	leave() // the download continues until its timeout
	return func() {
		select {
		case <-t.Done:
		case <-time.After(readmeGracePeriod):
		}
	}
}

// OnEntries starts downloading the documents that new log entries attach to local images.
func (r *Service) OnEntries(entries []*ledger.Entry) {
	for _, e := range entries {
		s := signedDocumentOf(e)
		if s == nil || e.Author == r.deps.Me.ID || !r.deps.Net.IsOnline() {
			continue
		}
		releases, err := r.deps.Store.ReleasesOfDigest(s.Image)
		if err != nil {
			r.log.Warn("cannot check whether a document belongs to an image here", "image", s.Image, "err", err)
			continue
		}
		for _, at := range releases {
			if at.Author != s.Author {
				continue
			}
			if infohash, held := r.localImage(s.Image); held {
				r.prefetch(*s, infohash)
			} else if r.hasRecord(*s) { // a local image may inherit it
				r.prefetch(*s, r.releasedInfohash(s.Author, s.Image))
			}
			break
		}
	}
}

// localImage returns the infohash of the local image with the given root digest, if there is one.
func (r *Service) localImage(image digest.Digest) (infohash string, held bool) {
	for _, ih := range r.deps.Inventory.WithBlob(image) {
		if hold, ok := r.deps.Inventory.Get(ih); ok && hold.Map.Image.Digest == image {
			return ih.String(), true
		}
	}
	return "", false
}
