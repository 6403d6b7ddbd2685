package store

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
)

// Refill adds those records of a backup whose keys [Repair] could not read, and that have not been written since. It
// calls next until that returns io.EOF. It returns the keys that it has added, also with an error.
func (s *Store) Refill(next func() (key string, value []byte, err error)) (added []string, err error) {
	last, err := loss.Read(s.disk.dir)
	if err != nil {
		return nil, err
	}
	const neverRefilled = recordkind.Lookup | recordkind.NeedsFiles | recordkind.NoBackup
	lost := last.Fillable()
	isDamaged := damagedLogs(lost)
	var batch []ledger.Item
	for size, isLast := 0, false; !isLast; {
		key, value, err := next()
		if isLast = errors.Is(err, io.EOF); err != nil && !isLast {
			return added, err
		}
		author, isLog := logOf(key)
		switch {
		case isLog && isDamaged(author):
			key, value = asSalvaged(key, value)
		case isLog, recordkind.Of(key).Has(neverRefilled), !lost.MayHave(key):
			key = "" // it is not lost, or follows from logs and files
		}
		if key != "" {
			batch, size = append(batch, ledger.Item{Key: key, Value: value}), size+len(key)+len(value)
		}
		if isLast || size > maxDirectBytes || len(batch) == maxDirect {
			keys, err := s.addMissing(batch)
			if err != nil {
				return added, err
			}
			added, batch, size = append(added, keys...), nil, 0
		}
	}
	return added, nil
}

// addMissing writes the records that are missing, or provably outdated.
func (s *Store) addMissing(records []ledger.Item) (added []string, err error) {
	err = s.updateDisposable(func(txn *badger.Txn) error {
		for _, r := range records {
			present, err := getBytes(txn, r.Key)
			if errors.Is(err, ErrNotFound) || (err == nil && timeOf(r.Key, present).Before(timeOf(r.Key, r.Value))) {
				added = append(added, r.Key)
				err = errors.Join(s.beforeSet(r.Key, r.Value), txn.Set([]byte(r.Key), r.Value))
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return added, err
}

// timeOf returns when a pushed tag or an alias was set. For other records, it returns the zero time.
func timeOf(key string, value []byte) time.Time {
	var r struct{ Time, Added time.Time }
	if recordkind.Of(key).Has(recordkind.Dated) {
		_ = json.Unmarshal(value, &r) // its owner reports an invalid record
	}
	return cmp.Or(r.Time, r.Added)
}
