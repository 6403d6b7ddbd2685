package images

import (
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// Prefetch gets the documents about an image that is being fetched, beside it. Whoever has the image
// calls wait, which gives them a moment more. What goes wrong is no trouble of theirs.
func (r *Documents) Prefetch(author ledger.AuthorID, image digest.Digest, infohash string) (wait func()) {
	var waits []func()
	for _, kind := range documentKinds {
		s, err := r.Of(kind, author, image)
		if err != nil {
			r.log.Warn("cannot check which documents an image has", "image", image, "err", err)
		}
		if s != nil {
			waits = append(waits, r.prefetch(*s, infohash))
		}
	}
	return func() {
		for _, wait := range waits {
			wait()
		}
	}
}

func (r *Documents) prefetch(s SignedDocument, infohash string) (wait func()) {
	if b, err := r.load(s.Kind, s.Author, s.Image, s.Document.Digest); b != nil || err != nil {
		return func() {}
	}
	t, leave, err := r.startFetch(s, infohash)
	if err != nil {
		return func() {}
	}
	leave() // it goes on for as long as it may
	return func() {
		select {
		case <-t.Done:
		case <-time.After(readmeGracePeriod):
		}
	}
}

// OnEntries gets the documents that authors sign of images which are here already.
func (r *Documents) OnEntries(entries []*ledger.Entry) {
	for _, e := range entries {
		s := signedDocumentOf(e)
		if s == nil || e.Author == r.deps.Me.ID || r.deps.Net == nil {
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
			}
			break
		}
	}
}

// localImage finds an image that is held here.
func (r *Documents) localImage(image digest.Digest) (infohash string, held bool) {
	for _, ih := range r.deps.Seeder.Inventory.WithBlob(image) {
		if hold, ok := r.deps.Seeder.Inventory.Get(ih); ok && hold.Map.Image.Digest == image {
			return ih.String(), true
		}
	}
	return "", false
}
