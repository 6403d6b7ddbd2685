package seed

import (
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// removedKey is the key prefix, in store.Storage, of tombstones that map an infohash to the time when the user removed
// the image. A tombstone keeps a restart, a followed repository or a peer's replication request from bringing the
// image back.
const removedKey = "removed/"

// maxRemoved limits the number of tombstones for removed images. The oldest is dropped first.
const maxRemoved = 10_000

// MarkRemoved remembers that the user removed an image.
func (li *LocalImages) MarkRemoved(infohash string) error {
	err := kv.MakeRoom(li.deps.Store.Storage(), func(tx kv.Txn) error {
		n, oldest, first := 0, "", ""
		for key, at := range tx.Each(removedKey, "") {
			if n++; oldest == "" || string(at) < first {
				oldest, first = key, string(at)
			}
		}
		if err := tx.Err(); err != nil {
			return err
		}
		if n >= maxRemoved {
			if err := tx.Delete(removedKey + oldest); err != nil {
				return err
			}
		}
		return tx.Set(removedKey+infohash, li.deps.Clock.Now().UTC().AppendFormat(nil, time.RFC3339))
	})
	if err != nil {
		return fmt.Errorf("recording that an image is removed: %w", api.SpaceError(err))
	}
	return nil
}

// IsRemoved reports whether the user removed an image, and did not ask for it since.
func (li *LocalImages) IsRemoved(infohash string) bool {
	err := li.deps.Store.Storage().View(func(tx kv.Txn) error {
		_, err := tx.Get(removedKey + infohash)
		return err
	})
	return err == nil
}

// clearRemoved deletes the record that the user removed an image, once the image is stored again.
func (li *LocalImages) clearRemoved(infohash string) {
	if !li.IsRemoved(infohash) {
		return
	}
	err := kv.MakeRoom(li.deps.Store.Storage(), func(tx kv.Txn) error { return tx.Delete(removedKey + infohash) })
	if err != nil {
		li.log.Warn("cannot clear the removal record of an image", "infohash", infohash, "err", err)
	}
}
