package ledger

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
)

// IsRevokedItself reports whether the release e is invalid for any reason but the revocation of another tag of its
// image. See Replaced releases in the package comment.
func (l *Ledger) IsRevokedItself(e *Entry) (bool, error) {
	why, _, err := l.checkRevocation(e, func(c revocationCheck) (string, error) {
		c.ignoresOtherTags = true
		return c.reason()
	})
	return why != "" || l.FaultReason(e) != "", err
}

// replacedReason returns an explanation if the release r was replaced, and its image was then revoked under another
// tag. See Replaced releases in the package comment.
func (c revocationCheck) replacedReason(r *Release) (why string, _ error) {
	if c.ignoresOtherTags {
		return "", nil
	}
	if ok, err := c.needsTagHistory(r); !ok || err != nil {
		return "", err
	}
	valid, err := c.ledger.StandingSize(c.entry.Author)
	if err != nil {
		return "", err
	}
	unlogged := c.unloggedEntries(r.Repo, valid)
	err = c.ledger.withTagHistory(c.entry.Author, r.Repo, func(h *tagHistory) {
		why = cmp.Or(c.revokedAsOtherTag(h), c.withdrawnAsOtherTag(h))
		if why == "" && len(unlogged) > 0 {
			other := h.before(valid)
			for _, e := range unlogged {
				other.add(e)
			}
			why = c.revokedAsOtherTag(other)
		}
	})
	return why, err
}

// needsTagHistory reports whether r may have been replaced, and a tag of its repository revoked. It spares most checks
// the reading of the log.
func (c revocationCheck) needsTagHistory(r *Release) (bool, error) {
	latest, err := c.ledger.Tagged(c.entry.Author, r.Repo, r.Tag)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	movesTag := func(e *Entry) bool { return e.Release != nil && e.Release.Tag == r.Tag && e.Index > c.entry.Index }
	if err != nil || (latest <= c.entry.Index && !slices.ContainsFunc(c.others, movesTag)) {
		return false, err
	}
	revokesTag := func(e *Entry) bool { return e.Release == nil && taggedRepo(e) == r.Repo }
	if c.ledger.withdrawn.Load() != nil || slices.ContainsFunc(c.others, revokesTag) {
		return true, nil
	}
	revoked, err := c.ledger.itemsAfter(c.entry.Author, itemRevokedTag+r.Repo+":", "", 1)
	return len(revoked) > 0, err
}

// unloggedEntries returns the restrictions on repo's tags that the stored log lacks, in order. valid is the number of
// its valid entries.
func (c revocationCheck) unloggedEntries(repo string, valid uint64) (unlogged []*Entry) {
	for _, e := range c.others {
		if e.Index < valid || taggedRepo(e) != repo {
			continue
		}
		leaves, err := c.ledger.store.Leaves(e.Author, e.Index, e.Index+1)
		if err != nil || !bytes.Equal(leaves[0], e.Leaf) {
			unlogged = append(unlogged, e)
		}
	}
	slices.SortFunc(unlogged, func(a, b *Entry) int { return cmp.Compare(a.Index, b.Index) })
	return unlogged
}

func (c revocationCheck) revokedAsOtherTag(h *tagHistory) string {
	r, index := c.entry.Release, c.entry.Index
	for _, tag := range h.tags[r.Image.Digest] {
		for _, v := range h.revocations[tag] {
			revoked, wasReplaced := h.at(tag, v.index), h.at(r.Tag, v.index).index > index
			if wasReplaced && revoked.image == r.Image.Digest && min(revoked.index, index) > v.LastValid {
				return explainRevocation(v.index, fmt.Sprintf("the same image as %s:%s", r.Repo, tag), v.Revoke)
			}
		}
	}
	return ""
}

// withdrawnAsOtherTag is revokedAsOtherTag for withdrawals. They concern former members, so they follow all releases.
func (c revocationCheck) withdrawnAsOtherTag(h *tagHistory) string {
	r := c.entry.Release
	if h.at(r.Tag, math.MaxUint64).index <= c.entry.Index {
		return ""
	}
	for _, tag := range h.tags[r.Image.Digest] {
		last := h.at(tag, math.MaxUint64)
		if last.image != r.Image.Digest {
			continue
		}
		renamed, e := *r, *c.entry
		renamed.Tag = tag
		e.Index, e.Release, e.Statement = min(e.Index, last.index), &renamed, &renamed
		if why := c.ledger.withdrawnReason(&e); why != "" {
			return why
		}
	}
	return ""
}
