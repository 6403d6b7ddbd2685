package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// TagKey is the key prefix of cached tags in the bucket store.Upstream:
//
//	tag/quay.io/org/app:1.0  -> {"root":DESCRIPTOR,"checked":TIME}: the last successful resolution
const TagKey = "tag/"

// TagRecord is the result of resolving a tag: the manifest or index, and when it was confirmed.
type TagRecord struct {
	Root    image.Descriptor `json:"root"`
	Checked time.Time        `json:"checked"`
	// Slack is how much later than Checked that may have been, because a clock has stepped forward.
	Slack time.Duration `json:"slack,omitempty"`
	// FromMember is the ID of the peer that resolved the tag for this node, or "" if this node queried the registry.
	FromMember string `json:"whose,omitempty"`
	// Anonymous means that resolving the tag took no credentials.
	Anonymous bool `json:"anonymous,omitempty"`
	// Waived means that the member has revealed a private tag, under a waiver.
	Waived bool `json:"waived,omitempty"`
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

// confirms reports whether rec names the same image as last, for the same audience.
func (rec TagRecord) confirms(last TagRecord) bool {
	return rec.Root.Digest == last.Root.Digest && rec.Anonymous == last.Anonymous && rec.Waived == last.Waived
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
	return a.Anonymous || a.FromMember != "" && !a.Waived || ts.deps.Source.isOpenIn(ref, a.Root.Digest)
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

// saveTag stores rec as the cached tag ref, and runs also in the same transaction.
func (ts *Tags) saveTag(ref upstream.Ref, rec TagRecord, also ...func(kv.Txn) error) {
	key, isNew := TagKey+canonicalTag(ref), false
	save := ts.memory.save
	if last, ok := ts.Cached(ref); ok && !rec.confirms(last) {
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

// cache lists rec among the cached tags. It is missing there if a member supplied it, or if its image was removed.
func (ts *Tags) cache(ref upstream.Ref, rec TagRecord) {
	last, _ := ts.Cached(ref)
	newest := ts.memory.get(canonicalTag(ref)).Image
	isNewest := newest != nil && newest.Root.Digest == rec.Root.Digest
	if isNewest && (last.Root.Digest != rec.Root.Digest || last.Checked.Before(rec.Checked)) {
		ts.saveTag(ref, rec)
	}
}

func deleteTag(ref upstream.Ref) func(kv.Txn) error {
	return func(tx kv.Txn) error {
		return errors.Join(tx.Delete(TagKey+canonicalTag(ref)), tx.Delete(TagKey+ref.String()))
	}
}

// deleteTagIf deletes the record of tag (HOST/REPO:TAG) if it matches or is corrupt.
func deleteTagIf(tx kv.Txn, tag string, matches func(TagRecord) bool) error {
	b, err := tx.Get(TagKey + tag)
	if errors.Is(err, kv.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if rec, err := DecodeTagRecord(b); err == nil && !matches(rec) {
		return nil
	}
	return tx.Delete(TagKey + tag)
}
