//go:build long

package scenarios

import "slices"

// This file models authors' repositories as docs/publish.md and docs/authors.md describe them. It uses no code of the
// product. Authors and images are numbers.

type modelRelease struct {
	author, image int
	repo, tag     string
	entry         uint64
	link          string
	revokedBy     uint64 // the entry that revoked its tag while it was current

	isReplaced, isRevoked, isVoid bool
	isRevokedItself               bool // by its own tag or its digest
}

func (r *modelRelease) name() string { return r.repo + ":" + r.tag }

type modelReleases []*modelRelease

func (all modelReleases) where(match func(*modelRelease) bool) modelReleases {
	return slices.DeleteFunc(slices.Clone(all), func(r *modelRelease) bool { return !match(r) })
}

func (all modelReleases) valid() modelReleases {
	return all.where(func(r *modelRelease) bool { return !r.isRevoked })
}

func (all modelReleases) current() modelReleases {
	return all.where(func(r *modelRelease) bool { return !r.isReplaced })
}

func (all modelReleases) by(author int) modelReleases {
	return all.where(func(r *modelRelease) bool { return r.author == author })
}

func (all modelReleases) of(image int) modelReleases {
	return all.where(func(r *modelRelease) bool { return r.image == image })
}

func (all modelReleases) inRepoOf(other *modelRelease) modelReleases {
	return all.by(other.author).where(func(r *modelRelease) bool { return r.repo == other.repo })
}

func (all modelReleases) namedAs(other *modelRelease) modelReleases {
	return all.inRepoOf(other).where(func(r *modelRelease) bool { return r.tag == other.tag })
}

// preferred returns the valid releases, and of each author's only the current ones if there are any.
func (all modelReleases) preferred() modelReleases {
	return all.valid().where(func(r *modelRelease) bool {
		return !r.isReplaced || len(all.by(r.author).valid().current()) == 0
	})
}

// pinned returns the releases that the tag and the digest of r mean together.
func (all modelReleases) pinned(r *modelRelease) modelReleases {
	own := all.namedAs(r).of(r.image).where(func(r *modelRelease) bool { return !r.isRevokedItself && !r.isVoid })
	if len(own) == 0 || len(own.valid()) > 0 {
		return own.valid()
	}
	return all.inRepoOf(r).of(r.image).preferred()
}

// isMarked reports whether an author has a revoked release of image, and no current tag.
func (all modelReleases) isMarked(image int) bool {
	return slices.ContainsFunc(all.of(image), func(r *modelRelease) bool {
		return r.isRevoked && len(all.of(image).by(r.author).valid().current()) == 0
	})
}

type namesModel struct {
	modelReleases
	isBanned map[[2]int]bool // by author and image
}

func (m *namesModel) publish(r *modelRelease) {
	if len(m.namedAs(r).of(r.image).current().valid()) > 0 {
		return
	}
	for _, old := range m.namedAs(r) {
		old.isReplaced = true
	}
	m.modelReleases = append(m.modelReleases, r)
}

// cannotSpare reports whether the tag of now was released between its last revocation and lastValid.
func (m *namesModel) cannotSpare(now *modelRelease, lastValid uint64) bool {
	var earlier uint64
	for _, r := range m.namedAs(now) {
		earlier = max(earlier, r.revokedBy)
	}
	return earlier > 0 && slices.ContainsFunc(m.namedAs(now), func(r *modelRelease) bool {
		return !r.isVoid && earlier < r.entry && r.entry <= lastValid
	})
}

// revokeTag revokes the tag whose current release is now.
func (m *namesModel) revokeTag(now *modelRelease, lastValid uint64) {
	for _, r := range m.inRepoOf(now) {
		if r.entry > lastValid && (r.tag == now.tag || r.image == now.image && r.isReplaced) {
			r.isRevoked = true
			r.isRevokedItself = r.isRevokedItself || r.tag == now.tag
		}
	}
}

func (m *namesModel) revokeImage(author, image int) {
	m.isBanned[[2]int{author, image}] = true
	for _, r := range m.by(author).of(image) {
		r.isRevoked, r.isRevokedItself = true, true
	}
}
