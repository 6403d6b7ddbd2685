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
	var rec TagRecord
	err := g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		b, err := tx.Get(ImageKey + name + "@" + root.String())
		if err == nil {
			rec, err = DecodeTagRecord(b)
		}
		return err
	})
	return err == nil && rec.LacksPlatforms
}

// SetLacksPlatforms sets [TagRecord.LacksPlatforms] for the image root of repository name, if that has a record.
func (g *Index) SetLacksPlatforms(name string, root digest.Digest, lacks bool) error {
	key := ImageKey + name + "@" + root.String()
	return g.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		b, err := tx.Get(key)
		if errors.Is(err, kv.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		rec, err := DecodeTagRecord(b)
		if err != nil || rec.LacksPlatforms == lacks {
			return err
		}
		rec.LacksPlatforms = lacks
		return tx.Set(key, peers.Encode(rec))
	})
}
