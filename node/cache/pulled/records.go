package pulled

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// ImageKey is the key prefix of pulled images in the bucket store.Upstream:
//
//	image/quay.io/org/app@sha256:…           -> {"root":DESCRIPTOR,"checked":TIME}: pulled under this name
const ImageKey = "image/"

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
	// Dated is the date of the stick that has set the tag. It orders sticks even if a clock is wrong.
	Dated time.Time `json:"dated,omitzero"`
	// FromMember is the ID of the peer that resolved the tag for this node, or "" if this node queried the registry.
	FromMember string `json:"whose,omitempty"`
	// Anonymous means that resolving the tag took no credentials.
	Anonymous bool `json:"anonymous,omitempty"`
	// Waived means that the member has revealed a private tag, under a waiver.
	Waived bool `json:"waived,omitempty"`
	// Alias is the result of upstream.Client.Alias at that time, or "" if the registry itself has answered.
	Alias string `json:"alias,omitempty"`
	// FromMirror means that a passed-on mirror has answered this node, or the member.
	FromMirror bool `json:"from_mirror,omitempty"`
	// Unverified means that the answer may have come over plain HTTP, or with an unchecked certificate.
	Unverified bool `json:"unverified,omitempty"`
	// LacksPlatforms is only for the record of an image. It means that the manifests of other platforms are still wanted.
	LacksPlatforms bool `json:"postponed,omitempty"`
	// Confirmed is only for the record of an image. It means that the registry, a member or a stick has said that the
	// repository has the image. It is left out if the origins of the manifest show that.
	Confirmed bool `json:"confirmed,omitempty"`
	// Absent is only for the record of an image. It means that the registry has said that the repository lacks it.
	Absent bool `json:"absent,omitempty"`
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

// IsCached reports whether the bucket store.Upstream has an image or a tag of ref's repository.
func IsCached(tx kv.Txn, ref upstream.Ref) bool {
	for _, prefix := range []string{ImageKey + ref.Name() + "@", TagKey + ref.Repository() + ":"} {
		for range kv.Keys(tx, prefix, "") {
			return true
		}
	}
	return false
}

// DeleteTagIf deletes the record of tag (HOST/REPO:TAG) if it matches or is corrupt.
func DeleteTagIf(tx kv.Txn, tag string, matches func(TagRecord) bool) error {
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

// Confirms reports whether rec names the same image as last, for the same audience.
func (rec TagRecord) Confirms(last TagRecord) bool {
	return rec.Root.Digest == last.Root.Digest && rec.Anonymous == last.Anonymous && rec.Waived == last.Waived
}

// Date returns the time that a stick must have to move the tag.
func (rec TagRecord) Date() time.Time {
	if rec.Dated.IsZero() {
		return rec.Checked
	}
	return rec.Dated
}

// Outranks reports whether outsiders should get rec in place of other, which may be nil. A mirror may lag, so any answer
// of the registry outranks any of a mirror. Otherwise the newer one does.
func (rec TagRecord) Outranks(other *TagRecord) bool {
	if other != nil && rec.FromMirror != other.FromMirror {
		return other.FromMirror
	}
	return other == nil || rec.Checked.After(other.Checked)
}
