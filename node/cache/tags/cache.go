package tags

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// canonicalTag returns ref as a normalized HOST/REPO:TAG.
func canonicalTag(ref upstream.Ref) string {
	tag := ref.Tag
	if tag == "" {
		tag = image.DefaultTag
	}
	return ref.Repository() + ":" + tag
}

// Cached returns the last known result of resolving ref's tag.
func (ts *Resolver) Cached(ref upstream.Ref) (a pulled.TagRecord, ok bool) {
	err := ts.deps.Records.View(func(tx kv.Txn) error {
		b, err := tx.Get(pulled.TagKey + canonicalTag(ref))
		if errors.Is(err, kv.ErrNotFound) {
			b, err = tx.Get(pulled.TagKey + ref.String()) // the key that earlier versions used
		}
		if err == nil {
			a, err = pulled.DecodeTagRecord(b)
		}
		return err
	})
	return a, err == nil
}

// IsOpen reports whether the tag record a is public, so that requesters without the node's logins may see it. That is
// so if this node or a member got it without credentials, or if ref's repository has served its manifest without them.
func (ts *Resolver) IsOpen(ref upstream.Ref, a pulled.TagRecord) bool {
	isPublicAtMember := a.FromMember != "" && !a.Waived
	return a.Anonymous || isPublicAtMember || ts.deps.Source.IsOpenIn(ref, a.Root.Digest)
}

// CachedTags returns the cached tags whose names begin with prefix.
func (ts *Resolver) CachedTags(prefix string) map[upstream.Ref]pulled.TagRecord {
	all := map[upstream.Ref]pulled.TagRecord{}
	err := ts.deps.Records.View(func(tx kv.Txn) error {
		for rest, b := range tx.Each(pulled.TagKey+prefix, "") {
			ref, refErr := upstream.ParseRef(prefix + rest)
			if rec, err := pulled.DecodeTagRecord(b); err == nil && refErr == nil {
				all[ref] = rec
			}
		}
		return tx.Err()
	})
	if err != nil {
		ts.log.Warn("cannot read the cached tags", "err", err)
	}
	return all
}

// saveTag stores rec as the cached tag ref. It runs the functions in also in the same transaction.
func (ts *Resolver) saveTag(ref upstream.Ref, rec pulled.TagRecord, also ...func(kv.Txn) error) {
	key, isNew := pulled.TagKey+canonicalTag(ref), false
	save := ts.memory.save
	if last, ok := ts.Cached(ref); ok && !rec.Confirms(last) {
		save = ts.memory.saveSynced
	}
	save(append(also, func(tx kv.Txn) error {
		b, err := json.Marshal(rec)
		if err != nil {
			return fmt.Errorf("encoding a cache record: %w", err)
		}
		_, err = tx.Get(key)
		isNew = err != nil
		return tx.Set(key, b)
	})...)
	if !isNew {
		return
	}
	if err := ts.limit.noteNewTag(); err != nil {
		ts.log.Warn("cannot remove the oldest cached tags", "err", err)
	}
}

// cache saves rec as the cached tag ref, if it is the newest known image and the cached tag is missing or outdated. A
// remembered answer has no cached tag if a member supplied it, or if its image was removed.
func (ts *Resolver) cache(ref upstream.Ref, rec pulled.TagRecord) {
	last, _ := ts.Cached(ref)
	newest := ts.memory.get(canonicalTag(ref)).Image
	isNewest := newest != nil && newest.Root.Digest == rec.Root.Digest
	isCacheBehind := last.Root.Digest != rec.Root.Digest || last.Checked.Before(rec.Checked)
	if isNewest && isCacheBehind {
		ts.saveTag(ref, rec)
	}
}

func deleteTag(ref upstream.Ref) func(kv.Txn) error {
	return func(tx kv.Txn) error {
		return errors.Join(tx.Delete(pulled.TagKey+canonicalTag(ref)), tx.Delete(pulled.TagKey+ref.String()))
	}
}

// ServableTags returns the sorted tags of ref's repository that who can pull in an outage, or nil.
func (ts *Resolver) ServableTags(ctx context.Context, who access.Requester, ref upstream.Ref) (tags []string) {
	all := ts.storedTags(who, ref)
	if ts.mayQueryMembers(ref) {
		all = append(all, ts.tagsAtMembers(ctx, ref, answerRequest{List: listCached, ForOutsider: who.IsOutsider()})...)
	}
	for _, t := range all {
		if _, refusal := ts.recall(who, t); refusal == nil && t.Repository() == ref.Repository() {
			tags = append(tags, t.Tag)
		}
	}
	slices.Sort(tags)
	return slices.Compact(tags)
}

// storedTags returns the tags of ref's repository whose manifests who may get from this node, newest first.
func (ts *Resolver) storedTags(who access.Requester, ref upstream.Ref) (tags []upstream.Ref) {
	all := ts.CachedTags(ref.Repository() + ":")
	for t := range all {
		if rec, ok := ts.storedImage(who, t); ok && !pulled.IsEmptyList(t.Tag, rec.Root.Digest) {
			tags = append(tags, t)
		}
	}
	slices.SortFunc(tags, func(a, b upstream.Ref) int { return all[b].Checked.Compare(all[a].Checked) })
	return tags
}
