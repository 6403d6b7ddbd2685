package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// TagKey begins the records of tags in the bucket store.Upstream:
//
//	tag/quay.io/org/app:1.0  -> {"root":DESCRIPTOR,"checked":TIME}: the last good answer
const TagKey = "tag/"

// maxCachedTags bounds the tags remembered.
const maxCachedTags = 10_000

// TagRecord is what a registry said.
type TagRecord struct {
	Root    image.Descriptor `json:"root"`
	Checked time.Time        `json:"checked"`
	// FromMember is the member of the site who had it, a peer ID; "": this node.
	FromMember string `json:"whose,omitempty"`
	// By are people who say so, where it is no answer of the registry. It is never kept: they may
	// take it back.
	By []string `json:"-"`
}

// DecodeTagRecord reads a record.
func DecodeTagRecord(b []byte) (TagRecord, error) {
	var a TagRecord
	if err := json.Unmarshal(b, &a); err != nil {
		return a, err
	}
	return a, image.CheckDescriptor(a.Root)
}

// canonicalTag is the one name of a tag, however it was written.
func canonicalTag(ref upstream.Ref) string {
	tag := ref.Tag
	if tag == "" {
		tag = image.DefaultTag
	}
	return ref.Repository() + ":" + tag
}

// Cached is the last answer for a tag.
func (ts *Tags) Cached(ref upstream.Ref) (a TagRecord, ok bool) {
	err := ts.deps.Records.View(func(tx kv.Txn) error {
		b, err := tx.Get(TagKey + canonicalTag(ref))
		if errors.Is(err, kv.ErrNotFound) {
			b, err = tx.Get(TagKey + ref.String()) // as earlier releases kept it
		}
		if err == nil {
			a, err = DecodeTagRecord(b)
		}
		return err
	})
	return a, err == nil
}

func (ts *Tags) save(ref upstream.Ref, a TagRecord) error {
	err := ts.deps.Records.Update(func(tx kv.Txn) error {
		if a.FromMember == "" && ts.needsLogin(ref) {
			if err := setPermit(tx, ref, permit{a.Root.Digest, a.Checked}); err != nil {
				return err
			}
		}
		return PutRecord(tx, TagKey, canonicalTag(ref), a, maxCachedTags)
	})
	if err != nil {
		return fmt.Errorf("keeping the answer: %w", err)
	}
	return nil
}

// recordRefusal keeps that a registry refuses a tag, or drops the answer for one that is gone.
func (ts *Tags) recordRefusal(ref upstream.Ref, isGone bool) error {
	last, known := ts.Cached(ref)
	return ts.deps.Records.Update(func(tx kv.Txn) error {
		if !isGone {
			return dropPermits(tx, ref, "", ts.deps.Clock.Now())
		}
		if known {
			if err := dropPermits(tx, ref, last.Root.Digest, ts.deps.Clock.Now()); err != nil {
				return err
			}
		}
		return errors.Join(tx.Delete(TagKey+canonicalTag(ref)), tx.Delete(TagKey+ref.String()))
	})
}

// needsLogin reports whether this node has a login for a registry.
func (ts *Tags) needsLogin(ref upstream.Ref) bool {
	r, ok := ts.deps.Registries.(visibilityRegistry)
	return ok && r.HasLogin(ref)
}

// PutRecord stores an answer, and of too many below a prefix forgets the oldest.
func PutRecord(tx kv.Txn, prefix, key string, a TagRecord, max int) error {
	b, err := json.Marshal(a)
	if err != nil {
		return fmt.Errorf("encoding an answer: %w", err)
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

// TagKeysOf are the records of tags that mean an image under a name, HOST/REPO.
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
