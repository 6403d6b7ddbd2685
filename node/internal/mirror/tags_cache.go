package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// TagKey is the key prefix of cached tags in the bucket store.Upstream:
//
//	tag/quay.io/org/app:1.0  -> {"root":DESCRIPTOR,"checked":TIME}: the last successful resolution
const TagKey = "tag/"

// maxCachedTags limits the upstream tags whose last known digest is stored.
const maxCachedTags = 10_000

// TagRecord is the result of resolving a tag: the manifest or index, and when it was confirmed.
type TagRecord struct {
	Root    image.Descriptor `json:"root"`
	Checked time.Time        `json:"checked"`
	// FromMember is the ID of the peer that resolved the tag for this node, or "" if this node queried the registry.
	FromMember string `json:"whose,omitempty"`
	// Anonymous means that resolving the tag took no credentials.
	Anonymous bool `json:"anonymous,omitempty"`
	// By lists the trusted authors who supplied the record, if it is not from the registry. Such records are never
	// stored, because the authors may revoke their statements.
	By []string `json:"-"`
}

// DecodeTagRecord decodes and validates a JSON TagRecord.
func DecodeTagRecord(b []byte) (TagRecord, error) {
	var a TagRecord
	if err := json.Unmarshal(b, &a); err != nil {
		return a, err
	}
	return a, image.CheckDescriptor(a.Root)
}

// canonicalTag returns ref as a normalized HOST/REPO:TAG.
func canonicalTag(ref upstream.Ref) string {
	tag := ref.Tag
	if tag == "" {
		tag = image.DefaultTag
	}
	return ref.Repository() + ":" + tag
}

// Cached returns the last known result of resolving ref's tag.
func (ts *Tags) Cached(ref upstream.Ref) (a TagRecord, ok bool) {
	err := ts.deps.Records.View(func(tx kv.Txn) error {
		b, err := tx.Get(TagKey + canonicalTag(ref))
		if errors.Is(err, kv.ErrNotFound) {
			b, err = tx.Get(TagKey + ref.String()) // the key that earlier releases used
		}
		if err == nil {
			a, err = DecodeTagRecord(b)
		}
		return err
	})
	return a, err == nil
}

// isNode reports whether requests for who carry the node's own credentials.
func isNode(who access.Requester, ref upstream.Ref) bool {
	return who.Identity().Node && !who.Login.IsFor(ref.Repository())
}

// isOpen reports whether those who may not use the node's logins may know a, the record of a tag in ref's repository.
func (ts *Tags) isOpen(ref upstream.Ref, a TagRecord) bool {
	return a.Anonymous || a.FromMember != "" || ts.deps.Source.isOpenIn(ref, a.Root.Digest)
}

// cachedTags returns the cached tags whose names begin with prefix.
func (ts *Tags) cachedTags(prefix string) map[upstream.Ref]TagRecord {
	all := map[upstream.Ref]TagRecord{}
	err := ts.deps.Records.View(func(tx kv.Txn) error {
		for rest, b := range tx.Each(TagKey+prefix, "") {
			ref, refErr := upstream.ParseRef(prefix + rest)
			if rec, err := DecodeTagRecord(b); err == nil && refErr == nil {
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

func putTag(ref upstream.Ref, rec TagRecord) func(kv.Txn) error {
	return func(tx kv.Txn) error { return PutRecord(tx, TagKey, canonicalTag(ref), rec, maxCachedTags) }
}

// cache lists rec among the cached tags. It is missing there if a member supplied it, or if its image was removed.
func (ts *Tags) cache(ref upstream.Ref, rec TagRecord) {
	if last, _ := ts.Cached(ref); last.Checked.Before(rec.Checked) {
		ts.memory.save(putTag(ref, rec))
	}
}

func deleteTag(ref upstream.Ref) func(kv.Txn) error {
	return func(tx kv.Txn) error {
		return errors.Join(tx.Delete(TagKey+canonicalTag(ref)), tx.Delete(TagKey+ref.String()))
	}
}

// PutRecord stores a under prefix+key. If that would exceed max records under prefix, it deletes the oldest.
func PutRecord(tx kv.Txn, prefix, key string, a TagRecord, max int) error {
	b, err := json.Marshal(a)
	if err != nil {
		return fmt.Errorf("encoding a cache record: %w", err)
	}
	if _, err := tx.Get(prefix + key); err == nil {
		return tx.Set(prefix+key, b)
	} else if !errors.Is(err, kv.ErrNotFound) {
		return err
	}
	n, oldest, at := 0, "", time.Time{}
	for k, v := range tx.Each(prefix, "") {
		n++
		if w, err := DecodeTagRecord(v); err != nil || oldest == "" || w.Checked.Before(at) {
			oldest, at = k, w.Checked
		}
	}
	if err := tx.Err(); err != nil {
		return err
	}
	if n >= max {
		if err := tx.Delete(prefix + oldest); err != nil {
			return err
		}
	}
	return tx.Set(prefix+key, b)
}

// TagKeysOf returns the keys of the cached tags of name (HOST/REPO) that point to image d.
func TagKeysOf(tx kv.Txn, name string, d digest.Digest) (keys []string) {
	names := []string{name}
	if ref, err := upstream.ParseRef(name); err == nil && ref.Repository() != name {
		names = append(names, ref.Repository())
	}
	for _, name := range names {
		for tag, b := range tx.Each(TagKey+name+":", "") {
			if a, err := DecodeTagRecord(b); err == nil && a.Root.Digest == d {
				keys = append(keys, TagKey+name+":"+tag)
			}
		}
	}
	return keys
}
