package mirror

import (
	"errors"
	"strings"

	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/kv"
)

// A pulledImage is the record of an image that was pulled under a name.
type pulledImage struct {
	name string
	TagRecord
}

func (a pulledImage) key() string { return ImageKey + a.name + "@" + a.Root.Digest.String() }

// pulledImages returns the records of all images that were pulled from other registries.
func (g *Grants) pulledImages() (all []pulledImage, err error) {
	err = g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(ImageKey, "") {
			if a, err := DecodeTagRecord(b); err == nil {
				name, _, _ := strings.Cut(key, "@")
				all = append(all, pulledImage{name, a})
			}
		}
		return tx.Err()
	})
	return all, err
}

// rewrite saves the given records, except those that were deleted meanwhile.
func (g *Grants) rewrite(all ...pulledImage) error {
	return g.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		for _, a := range all {
			if _, err := tx.Get(a.key()); errors.Is(err, kv.ErrNotFound) {
				continue
			}
			if err := tx.Set(a.key(), peers.Encode(a.TagRecord)); err != nil {
				return err
			}
		}
		return nil
	})
}
