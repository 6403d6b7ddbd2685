package documents

import (
	"math"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/descriptions"
	"github.com/dockchains/dockchain/node/store"
)

// A release without a README shows that of an earlier image of its repository. The document is stored and requested
// under that earlier image, also by nodes that do not have it.

// readmeOf returns the README that the release rec has or inherits, or nil.
func (r *Service) readmeOf(rec index.Record) (*Signed, error) {
	s, err := r.ofRepository(ReadmeKind, rec.Author, rec.Digest, rec.Repo)
	if s != nil || err != nil || rec.Revoked != "" {
		return s, err
	}
	return r.repositoryReadme(rec)
}

// repositoryReadme returns the README that rec's repository has as of the entry rec.Index, or nil.
func (r *Service) repositoryReadme(rec index.Record) (*Signed, error) {
	for {
		e, err := r.deps.Catalog.Descriptions.Source(rec, descriptions.Readme)
		if e == nil {
			return nil, err
		}
		source := signedDocumentOf(e).Image
		holds, err := r.deps.Catalog.TextsHold(rec.Author, source)
		if err != nil {
			return nil, err
		}
		if holds && !r.deps.Validator.IsReleaseBlocked(rec.Author, source) {
			return r.ofRepository(ReadmeKind, rec.Author, source, rec.Repo) // it may have been replaced since
		}
		rec.Index = e.Index - 1
	}
}

// awaitsHeirs reports whether the next release of one of this author's repositories would inherit the README of image.
// If in doubt, it does.
func (r *Service) awaitsHeirs(image digest.Digest) bool {
	for _, rec := range r.deps.Catalog.ReleasesBy(r.deps.Me.ID, image) {
		rec.Index = math.MaxInt64
		s, err := r.repositoryReadme(rec)
		if err != nil || (s != nil && s.Image == image) {
			return true
		}
	}
	return false
}

// releasedInfohash returns the infohash of a valid release of image by author, or "".
func (r *Service) releasedInfohash(author ledger.AuthorID, image digest.Digest) string {
	for _, rec := range r.deps.Catalog.ReleasesBy(author, image) {
		if rec.Revoked == "" {
			return rec.Infohash
		}
	}
	return ""
}

// inheritedBy returns the READMEs that author's releases of image inherit.
func (r *Service) inheritedBy(author ledger.AuthorID, image digest.Digest) map[Signed]bool {
	if !r.mayInherit(author, image) {
		return nil
	}
	all := map[Signed]bool{}
	for _, rec := range r.deps.Catalog.ReleasesBy(author, image) {
		s, err := r.readmeOf(rec)
		if err != nil {
			r.log.Warn("cannot check which README an image inherits", "image", image, "err", err)
		}
		if s != nil && s.Image != image {
			all[*s] = true
		}
	}
	return all
}

// mayInherit reports whether one of author's releases of image may inherit a README. It reads no release, because
// collections and keepers ask this of every image.
func (r *Service) mayInherit(author ledger.AuthorID, image digest.Digest) bool {
	places, err := r.deps.Store.ReleasesOfDigestBy(image, author)
	return err != nil || slices.ContainsFunc(places, func(at store.ReleaseAt) bool {
		return r.deps.Catalog.Descriptions.MayInheritReadme(author, at.Index)
	})
}

// heirs returns the local images that inherit a README, by the image that it is attached to.
func (r *Service) heirs() (map[digest.Digest][]digest.Digest, error) {
	authors, err := r.readmeAuthors()
	if len(authors) == 0 || err != nil {
		return nil, err
	}
	heirs := map[digest.Digest][]digest.Digest{}
	for _, hold := range r.deps.Inventory.All() {
		image := hold.Map.Image.Digest
		places, err := r.deps.Store.ReleasesOfDigest(image)
		if err != nil {
			return nil, err
		}
		for i, at := range places {
			if !authors[at.Author] || (i > 0 && places[i-1].Author == at.Author) {
				continue
			}
			for s := range r.inheritedBy(at.Author, image) {
				heirs[s.Image] = append(heirs[s.Image], image)
			}
		}
	}
	return heirs, nil
}
