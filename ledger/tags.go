package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
)

// Tag is an image tag in one of an author's repositories.
type Tag struct {
	Name    string
	Revoked bool // the tag's current release is revoked
}

// Tagged returns the log index of the tag's current release, or ErrNotFound.
func (l *Ledger) Tagged(author AuthorID, repo, tag string) (uint64, error) {
	value, err := l.store.State(author, tagItem(repo, tag))
	if err != nil {
		return 0, fmt.Errorf("resolving %s/%s:%s: %w", author, repo, tag, err)
	}
	at, err := decodeTagValue(value)
	return at.index, err
}

// Tags returns up to limit tags of a repository that sort after after, in byte order. It returns none for an unknown
// author.
func (l *Ledger) Tags(author AuthorID, repo, after string, limit int) ([]Tag, error) {
	tags, err := l.tags(author, repo, after, limit)
	if err != nil {
		return nil, fmt.Errorf("listing the tags of %s/%s: %w", author, repo, err)
	}
	return tags, nil
}

func (l *Ledger) tags(author AuthorID, repo, after string, limit int) ([]Tag, error) {
	items, err := l.itemsAfter(author, tagItem(repo, ""), after, limit)
	if err != nil || len(items) == 0 {
		return nil, err
	}
	revoked, err := l.itemsAfter(author, itemRevoked, "", 1)
	if err != nil {
		return nil, err
	}
	restrictions, err := l.Restrictions(author)
	if err != nil {
		return nil, err
	}
	tags := make([]Tag, len(items))
	for i, it := range items {
		tags[i].Name = it.Key
		if len(revoked)+len(restrictions) == 0 && l.withdrawn.Load() == nil {
			continue // common case: nothing is revoked
		}
		if tags[i].Revoked, err = l.isTagRevoked(author, it.Value); err != nil {
			return nil, err
		}
	}
	return tags, nil
}

// Newest returns the log index of the repository's most recent unrevoked release, or ErrNotFound. It considers only
// tags for which wanted returns true.
func (l *Ledger) Newest(author AuthorID, repo string, wanted func(tag string) bool) (uint64, error) {
	const page = 1000
	var found []storedTag
	for after := ""; ; {
		items, err := l.itemsAfter(author, tagItem(repo, ""), after, page)
		if err != nil {
			return 0, fmt.Errorf("looking for the newest of %s/%s: %w", author, repo, err)
		}
		for _, it := range items {
			if after = it.Key; !wanted(it.Key) {
				continue
			}
			at, err := decodeTagValue(it.Value)
			if err != nil {
				return 0, err
			}
			found = append(found, storedTag{at.index, it.Value})
		}
		if len(items) < page {
			break
		}
	}
	slices.SortFunc(found, func(a, b storedTag) int { return cmp.Compare(b.index, a.index) })
	for _, f := range found {
		if back, err := l.isTagRevoked(author, f.value); !back {
			return f.index, err
		}
	}
	return 0, fmt.Errorf("%w: a release of %s/%s", ErrNotFound, author, repo)
}

// storedTag holds a tag's encoded record from the author's key-value state, and the log index of the tag's release.
type storedTag struct {
	index uint64
	value []byte
}

// TagsOf returns the repository's tags that point to the image with root digest d.
func (l *Ledger) TagsOf(author AuthorID, repo string, d digest.Digest) ([]string, error) {
	const page = 1000
	var tags []string
	for after := ""; ; {
		items, err := l.itemsAfter(author, tagItem(repo, ""), after, page)
		for _, it := range items {
			at, derr := decodeTagValue(it.Value)
			if err = errors.Join(err, derr); at.digest == d {
				tags = append(tags, it.Key)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("looking for %s among the tags of %s/%s: %w", d, author, repo, err)
		}
		if len(items) < page {
			return tags, nil
		}
		after = items[page-1].Key
	}
}

// isTagRevoked reports whether the release named in value, a tag's encoded state, is revoked, or a
// restriction has moved the tag.
func (l *Ledger) isTagRevoked(author AuthorID, value []byte) (bool, error) {
	at, err := decodeTagValue(value)
	if err != nil {
		return false, err
	}
	e, err := l.entry(author, at.index)
	if err != nil {
		return false, err
	}
	s, err := l.standing(e)
	if s.Revoked != "" || err != nil {
		return s.Revoked != "", err
	}
	moved, err := l.movedReason(e)
	return moved != "", err
}

// Repos returns up to limit of the author's repositories that sort after after, in byte order. It includes transferred
// repositories.
func (l *Ledger) Repos(author AuthorID, after string, limit int) ([]string, error) {
	items, err := l.itemsAfter(author, itemRepo, after, limit)
	if err != nil {
		return nil, fmt.Errorf("listing the repositories of %s: %w", author, err)
	}
	repos := make([]string, len(items))
	for i, it := range items {
		repos[i] = it.Key
	}
	return repos, nil
}

// statePager is an optional Store interface for paging through an author's key-value state. StatesAfter returns up to
// limit pairs whose keys start with prefix and sort after prefix+after. The returned keys omit the prefix.
type statePager interface {
	StatesAfter(author AuthorID, prefix, after string, limit int) ([]Item, error)
}

func (l *Ledger) itemsAfter(author AuthorID, prefix, after string, limit int) ([]Item, error) {
	if s, ok := l.store.(statePager); ok {
		return s.StatesAfter(author, prefix, after, limit)
	}
	all, err := l.store.States(author)
	return ItemsAfter(all, prefix, after, limit), err
}

// ItemsAfter returns up to limit items of the sorted list all whose keys start with prefix and sort after
// prefix+after. The returned keys omit the prefix.
func ItemsAfter(all []Item, prefix, after string, limit int) []Item {
	var out []Item
	for _, it := range all {
		key, ok := strings.CutPrefix(it.Key, prefix)
		if !ok || (after != "" && key <= after) {
			continue
		}
		if len(out) == limit {
			break
		}
		out = append(out, Item{key, it.Value})
	}
	return out
}
