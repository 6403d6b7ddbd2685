package seed

import (
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// parentIndexKey starts the keys "beside/INFOHASH/DIGEST" in store.Storage, which have no value. Each names an
// upstream index of which the local image is one platform. The index is kept and served with the image, but is in no
// torrent.
const parentIndexKey = "beside/"

// AddParentIndex records the upstream index named in share, if any, so that it is kept and served with image ih.
func (li *LocalImages) AddParentIndex(ih metainfo.Infohash, share *ledger.Share) {
	if share == nil || share.Index == nil || !li.deps.Inventory.addParentIndex(ih, share.Index.Digest) {
		return
	}
	key := parentIndexKey + ih.String() + "/" + share.Index.Digest.String()
	if err := li.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(key, nil) }); err != nil {
		li.log.Warn("cannot save the index of a shared tag; the node will not share it after a restart",
			"infohash", ih, "err", err)
	}
}

// loadParentIndexes reads from the database which upstream multi-platform indexes list each local image. It deletes
// the records of removed images.
func (li *LocalImages) loadParentIndexes() error {
	var stale []string
	err := li.deps.Store.Storage().View(func(tx kv.Txn) error {
		for key := range tx.Each(parentIndexKey, "") {
			of, d, _ := strings.Cut(key, "/")
			ih, err := metainfo.ParseInfohash(of)
			if err == nil {
				if _, held := li.deps.Inventory.Get(ih); held {
					li.deps.Inventory.addParentIndex(ih, digest.Digest(d))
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
	return DeleteKeys(li.deps.Store.Storage(), stale)
}

// keysPerTxn is how many small records are written in one transaction, whose size is limited.
const keysPerTxn = 2000

// DeleteKeys deletes the given keys. It works even if the disk is full.
func DeleteKeys(from kv.Bucket, stale []string) error {
	for keys := range slices.Chunk(stale, keysPerTxn) {
		err := kv.MakeRoom(from, func(tx kv.Txn) error {
			for _, key := range keys {
				if err := tx.Delete(key); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// addParentIndex associates an upstream index with the local image ih, and reports whether it added the association.
func (h *Inventory) addParentIndex(ih metainfo.Infohash, index digest.Digest) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, held := h.getLocked(ih); !held || slices.Contains(h.parentIndexes[ih], index) {
		return false
	}
	h.parentIndexes[ih] = append(h.parentIndexes[ih], index)
	h.ByBlob[index] = append(h.ByBlob[index], ih)
	h.changes.Add()
	return true
}

// ParentIndexes returns the upstream indexes that list the local image ih and are served with it.
func (h *Inventory) ParentIndexes(ih metainfo.Infohash) []digest.Digest {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.Clone(h.parentIndexes[ih])
}
