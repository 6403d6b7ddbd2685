package kv

// This file writes more records than one transaction holds.

import (
	"errors"
	"maps"
	"slices"
)

const recordsPerTransaction = 500

// WriteBatches applies changes to b in the order of their keys. A nil value deletes its key. It may use the reserved
// space.
func WriteBatches(b Bucket, changes map[string][]byte) error {
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(changes)), recordsPerTransaction) {
		err := MakeRoom(b, func(tx Txn) (err error) {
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
