package images

import (
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// parentIndexKey + infohash + "/" + digest -> nothing, in the bucket store.Storage: indexes that are
// given and kept together with a held image, which is one platform of them. No torrent has them.
const parentIndexKey = "beside/"

// AddParentIndex has what a shared tag was given with the one platform of it that is held.
func (s *Seeder) AddParentIndex(ih metainfo.Infohash, share *ledger.Share) {
	if share == nil || share.Index == nil || !s.Inventory.addParentIndex(ih, share.Index.Digest) {
		return
	}
	key := parentIndexKey + ih.String() + "/" + share.Index.Digest.String()
	if err := s.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(key, nil) }); err != nil {
		s.log.Warn("cannot save what a tag was; the node will not share it after a restart", "infohash", ih, "err", err)
	}
}

// CheckIndexContains is an error unless an index that is here has an image in it.
func (s *Seeder) CheckIndexContains(index, d digest.Digest) error {
	b, err := s.ReadBlob(index, image.MaxManifest)
	if err != nil {
		return err
	}
	doc, err := image.Parse("", b)
	if err == nil && !slices.ContainsFunc(doc.Manifests, func(m image.Descriptor) bool { return m.Digest == d }) {
		err = fmt.Errorf("%s is not in it", d)
	}
	return err
}

// loadParentIndexes reads back which there are, and forgets those of images that are not held any more.
func loadParentIndexes(x *Seeder) error {
	var stale []string
	err := x.deps.Store.Storage().View(func(tx kv.Txn) error {
		for key := range tx.Each(parentIndexKey, "") {
			of, d, _ := strings.Cut(key, "/")
			ih, err := metainfo.ParseInfohash(of)
			if err == nil {
				if _, held := x.Inventory.Get(ih); held {
					x.Inventory.addParentIndex(ih, digest.Digest(d))
					continue
				}
			}
			stale = append(stale, parentIndexKey+key)
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	return deleteKeys(x.deps.Store.Storage(), stale)
}

// deleteKeys deletes records also where the disk is full.
func deleteKeys(from kv.Bucket, stale []string) error {
	if len(stale) == 0 {
		return nil
	}
	return kv.MakeRoom(from, func(tx kv.Txn) error {
		for _, key := range stale {
			if err := tx.Delete(key); err != nil {
				return err
			}
		}
		return nil
	})
}

// addParentIndex reports whether that is new.
func (h *Inventory) addParentIndex(ih metainfo.Infohash, index digest.Digest) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, held := h.getLocked(ih); !held || slices.Contains(h.parentIndexes[ih], index) {
		return false
	}
	h.parentIndexes[ih] = append(h.parentIndexes[ih], index)
	h.ByBlob[index] = append(h.ByBlob[index], ih)
	return true
}

// ParentIndexes are the indexes that are given with a held image.
func (h *Inventory) ParentIndexes(ih metainfo.Infohash) []digest.Digest {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.Clone(h.parentIndexes[ih])
}
