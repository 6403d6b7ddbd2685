package pulled

import (
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// A TagIndex is a snapshot of the cached tags, by the image that they point to. One serves a whole garbage collection.
type TagIndex map[repoBlob][]string

// ReadTagIndex indexes the cached tags. The caller checks tx.Err.
func ReadTagIndex(tx kv.Txn) TagIndex {
	index := TagIndex{}
	for tag, b := range tx.Each(TagKey, "") {
		colon := strings.LastIndexByte(tag, ':')
		if rec, err := DecodeTagRecord(b); err == nil && colon >= 0 {
			key := repoBlob{tag[:colon], rec.Root.Digest}
			index[key] = append(index[key], tag)
		}
	}
	return index
}

// Of returns the tags of name (HOST/REPO) that point to image d, as HOST/REPO:TAG.
func (x TagIndex) Of(name string, d digest.Digest) []string {
	tags := slices.Clone(x[repoBlob{name, d}])
	if ref, err := upstream.ParseRef(name); err == nil && ref.Repository() != name {
		tags = append(tags, x[repoBlob{ref.Repository(), d}]...)
	}
	return tags
}

// DeleteImage deletes the records of image d under name, and those of its tags that have not moved since the snapshot.
func (x TagIndex) DeleteImage(tx kv.Txn, name string, d digest.Digest) error {
	for _, tag := range x.Of(name, d) {
		if err := DeleteTagIf(tx, tag, func(rec TagRecord) bool { return rec.Root.Digest == d }); err != nil {
			return err
		}
	}
	return DeleteImageRecord(tx, name, d)
}
