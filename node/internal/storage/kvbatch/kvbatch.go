// Package kvbatch writes more records than one transaction holds.
package kvbatch

import (
	"errors"
	"maps"
	"slices"

	"github.com/dockchains/dockchain/internal/kv"
)

const recordsPerTransaction = 500

// Write applies changes to b in the order of their keys. A nil value deletes its key. It may use the reserved space.
func Write(b kv.Bucket, changes map[string][]byte) error {
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(changes)), recordsPerTransaction) {
		err := kv.MakeRoom(b, func(tx kv.Txn) (err error) {
			for _, key := range keys {
				if value := changes[key]; value != nil {
					err = errors.Join(err, tx.Set(key, value))
				} else {
					err = errors.Join(err, tx.Delete(key))
				}
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
