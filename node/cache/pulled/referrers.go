package pulled

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// referrersKey is the key prefix of what registries last said is attached to an image, in the bucket store.Upstream:
//
//	referrers/quay.io/org/app@sha256:…  -> ReferrersRecord
const referrersKey = "referrers/"

const (
	// maxReferrersSize limits a record, in bytes. A longer list is not remembered.
	maxReferrersSize = 1 << 20
	// Clients often verify an image before they pull it. So the node keeps the newest maxUncachedSubjects records of
	// images that are not cached. It deletes the others once for subjectsPerTrim new records.
	maxUncachedSubjects, subjectsPerTrim = 1000, 200
)

// A ReferrersRecord holds a registry's last answers about the artifacts that are attached to one image, the subject.
type ReferrersRecord struct {
	Updated time.Time `json:"updated"`
	// List is the last answer of the referrers API, if that was a list.
	List *ReferrerList `json:"list,omitempty"`
	// NotFound means that the API has answered 404 instead, which sends clients to the fallback tag.
	NotFound bool `json:"not_found,omitempty"`
	// HiddenFromOthers means that those without the node's login or mirrors got no list when they last asked.
	HiddenFromOthers bool `json:"hidden,omitempty"`
	// AbsentTags says when the fallback tag and cosign's tags did not exist. The time is zero if that answer must not
	// overrule a cached tag, because a mirror gave it, or the request lacked the node's login.
	AbsentTags map[string]time.Time `json:"absent,omitempty"`
}

// A ReferrerList is an answer of the referrers API.
type ReferrerList struct {
	Manifests    []image.Descriptor `json:"manifests"`
	ArtifactType string             `json:"type,omitempty"` // the filter of the request, if it had one
	Origin       string             `json:"origin"`         // an access.Origin, which says who may read the list
	Checked      time.Time          `json:"checked"`
}

// SetAbsent records that tag did not exist at the given time. isCertain means that this overrules a cached tag.
func (rec *ReferrersRecord) SetAbsent(tag string, at time.Time, isCertain bool) {
	if rec.AbsentTags == nil {
		rec.AbsentTags = map[string]time.Time{}
	}
	if !isCertain {
		at = rec.AbsentTags[tag]
	}
	rec.AbsentTags[tag] = at
}

func (rec ReferrersRecord) isEmpty() bool {
	return rec.List == nil && !rec.NotFound && len(rec.AbsentTags) == 0
}

func (rec ReferrersRecord) listed() []image.Descriptor {
	if rec.List == nil {
		return nil
	}
	return rec.List.Manifests
}

// decodeReferrers returns an empty record if b is missing or corrupt.
func decodeReferrers(b []byte) (rec ReferrersRecord) {
	isInvalid := func(d image.Descriptor) bool { return image.CheckDigest(d.Digest) != nil }
	if err := json.Unmarshal(b, &rec); err != nil || slices.ContainsFunc(rec.listed(), isInvalid) {
		return ReferrersRecord{}
	}
	return rec
}

// Referrers returns the record of the image subject.Digest. It is empty if there is none.
func (g *Index) Referrers(subject upstream.Ref) (rec ReferrersRecord) {
	_ = g.deps.Store.Upstream().View(func(tx kv.Txn) error { // an unreadable record counts as none
		b, err := tx.Get(referrersKeyOf(subject))
		rec = decodeReferrers(b)
		return err
	})
	return rec
}

func referrersKeyOf(subject upstream.Ref) string {
	return referrersKey + subject.Repository() + "@" + subject.Digest.String()
}

// UpdateReferrers applies change to the record of the image subject.Digest. It may call change several times. It only
// logs a failure, which must not fail the client's request.
func (g *Index) UpdateReferrers(subject upstream.Ref, change func(*ReferrersRecord)) {
	last, next := g.Referrers(subject), g.Referrers(subject)
	change(&next)
	if last.isEmpty() && next.isEmpty() {
		return
	}
	update := kv.UpdateUnsynced
	if next.withdraws(last) {
		update = kv.MakeRoom // neither a power cut nor a full disk may bring back a deleted signature
	}
	key := referrersKeyOf(subject)
	err := update(g.deps.Store.Upstream(), func(tx kv.Txn) error {
		b, _ := tx.Get(key) // a missing record is an empty one
		rec := decodeReferrers(b)
		change(&rec)
		rec.Updated = g.deps.Clock.Now().UTC()
		b = peers.Encode(rec)
		if rec.isEmpty() || len(b) > maxReferrersSize {
			return tx.Delete(key)
		}
		return tx.Set(key, b)
	})
	if err == nil && last.isEmpty() {
		err = g.noteNewSubject()
	}
	if err != nil {
		g.log.Debug("cannot save the referrers of an image", "ref", subject, "err", err)
	}
}

// withdraws reports whether rec takes a referrer of last away from anybody.
func (rec ReferrersRecord) withdraws(last ReferrersRecord) bool {
	isListed := map[digest.Digest]bool{}
	for _, d := range rec.listed() {
		isListed[d.Digest] = true
	}
	isNewlyHidden := rec.HiddenFromOthers && !last.HiddenFromOthers
	return slices.ContainsFunc(last.listed(), func(d image.Descriptor) bool { return isNewlyHidden || !isListed[d.Digest] })
}

// noteNewSubject counts a new record. It trims after the first, because a node may restart often, and after each batch.
func (g *Index) noteNewSubject() error {
	earlier := g.newSubjects.Add(1) - 1
	if earlier%subjectsPerTrim != 0 {
		return nil
	}
	return trimReferrers(g.deps.Store.Upstream(), maxUncachedSubjects)
}

// trimReferrers deletes the records of the images that are not cached, except the newest keep.
func trimReferrers(records kv.Bucket, keep int) error {
	type datedKey struct {
		key     string
		updated time.Time
	}
	var uncached []datedKey
	err := records.View(func(tx kv.Txn) error {
		isCached := map[string]bool{}
		for key := range kv.Keys(tx, ImageKey, "") {
			if ref, err := upstream.ParseRef(key); err == nil {
				isCached[referrersKeyOf(ref)] = true
			}
		}
		for name, b := range tx.Each(referrersKey, "") {
			if key := referrersKey + name; !isCached[key] {
				uncached = append(uncached, datedKey{key, decodeReferrers(b).Updated})
			}
		}
		return tx.Err()
	})
	if err != nil {
		return fmt.Errorf("listing the records of referrers: %w", err)
	}
	slices.SortFunc(uncached, func(a, b datedKey) int { return b.updated.Compare(a.updated) })
	for batch := range slices.Chunk(uncached[min(keep, len(uncached)):], subjectsPerTrim) {
		err := kv.MakeRoom(records, func(tx kv.Txn) error {
			for _, old := range batch {
				if err := tx.Delete(old.key); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("deleting records of referrers: %w", err)
		}
	}
	return nil
}

// DeleteImageRecord deletes the record that image d was pulled under name (HOST/REPO), and that of its referrers.
func DeleteImageRecord(tx kv.Txn, name string, d digest.Digest) error {
	if subject, err := upstream.ParseRef(name + "@" + d.String()); err == nil {
		if err := tx.Delete(referrersKeyOf(subject)); err != nil {
			return err
		}
	}
	return tx.Delete(ImageKey + name + "@" + d.String())
}

// attachmentPrefix begins the tags that name their subject. A tag holds only half of a SHA-512 digest.
const attachmentPrefix = "sha256-"

// SubjectOf returns the image for which tag is the fallback tag of the referrers API, or one of cosign's tags.
func SubjectOf(tag string) (subject digest.Digest, ok bool) {
	if !strings.HasPrefix(tag, attachmentPrefix) || !image.IsBesideTag(tag) {
		return "", false
	}
	name, _, _ := strings.Cut(tag, ".")
	return digest.Digest(strings.Replace(name, "-", ":", 1)), true
}

// ReadAttachments returns the manifests and indexes that are attached to each image, by its list of referrers or by a
// cached tag of one of the repositories names. They need not be stored. The caller checks tx.Err.
func ReadAttachments(tx kv.Txn, names []string) map[digest.Digest][]digest.Digest {
	bySubject := map[digest.Digest][]digest.Digest{}
	for name, b := range tx.Each(referrersKey, "") {
		_, d, _ := strings.Cut(name, "@")
		subject := digest.Digest(strings.Clone(d))
		bySubject[subject] = append(bySubject[subject], Digests(decodeReferrers(b).listed())...)
	}
	isRead := map[string]bool{}
	for _, name := range names {
		ref, err := upstream.ParseRef(name)
		if err != nil || isRead[ref.Repository()] {
			continue
		}
		isRead[ref.Repository()] = true
		for rest, b := range tx.Each(TagKey+ref.Repository()+":"+attachmentPrefix, "") {
			subject, ok := SubjectOf(attachmentPrefix + rest)
			if rec, err := DecodeTagRecord(b); ok && err == nil {
				bySubject[subject] = append(bySubject[subject], rec.Root.Digest)
			}
		}
	}
	return bySubject
}
