package pulled

import (
	"errors"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A Image is the record of an image that was pulled under a name.
type Image struct {
	Name string
	TagRecord
}

func (a Image) key() string { return ImageKey + a.Name + "@" + a.Root.Digest.String() }

// Images returns the records of all images that were pulled from other registries.
func (g *Index) Images() (all []Image, err error) {
	err = g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(ImageKey, "") {
			if a, err := DecodeTagRecord(b); err == nil {
				name, _, _ := strings.Cut(key, "@")
				all = append(all, Image{name, a})
			}
		}
		return tx.Err()
	})
	return all, err
}

// LacksPlatforms returns [TagRecord.LacksPlatforms] for the image root of repository name.
func (g *Index) LacksPlatforms(name string, root digest.Digest) bool {
	return g.imageRecord(name, root).LacksPlatforms
}

// SetLacksPlatforms sets [TagRecord.LacksPlatforms] for the image root of repository name, if that has a record.
func (g *Index) SetLacksPlatforms(name string, root digest.Digest, lacks bool) error {
	if g.LacksPlatforms(name, root) == lacks {
		return nil
	}
	return g.deps.Store.Upstream().Update(changeImage(name, root, func(rec *TagRecord) { rec.LacksPlatforms = lacks }))
}

// IsConfirmed returns [TagRecord.Confirmed] for the image root of repository name.
func (g *Index) IsConfirmed(name string, root digest.Digest) bool {
	return g.imageRecord(name, root).Confirmed
}

// IsAbsent returns [TagRecord.Absent] for the image root of repository name.
func (g *Index) IsAbsent(name string, root digest.Digest) bool {
	return g.imageRecord(name, root).Absent
}

// SetAnswer saves whether repository name has the image root, by its registry's word, if that image has a record. Like
// the record itself, it does not wait for the disk.
func (g *Index) SetAnswer(name string, root digest.Digest, has bool) error {
	rec := g.imageRecord(name, root)
	isSaved := rec.Confirmed == has && rec.Absent == !has
	if isSaved || rec.Root.Digest == "" {
		return nil
	}
	answer := changeImage(name, root, func(rec *TagRecord) { rec.Confirmed, rec.Absent = has, !has })
	return kv.UpdateUnsynced(g.deps.Store.Upstream(), answer)
}

// imageRecord returns the record of the image root of repository name. It is zero if there is no valid one.
func (g *Index) imageRecord(name string, root digest.Digest) (rec TagRecord) {
	err := g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		b, err := tx.Get(ImageKey + name + "@" + root.String())
		if err == nil {
			rec, err = DecodeTagRecord(b)
		}
		return err
	})
	if err != nil {
		return TagRecord{}
	}
	return rec
}

// changeImage returns a transaction that applies change to the record of an image, if there is one.
func changeImage(name string, root digest.Digest, change func(*TagRecord)) func(kv.Txn) error {
	key := ImageKey + name + "@" + root.String()
	return func(tx kv.Txn) error {
		b, err := tx.Get(key)
		if errors.Is(err, kv.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		rec, err := DecodeTagRecord(b)
		if err != nil {
			return err
		}
		change(&rec)
		return tx.Set(key, peers.Encode(rec))
	}
}
