package store

import (
	"encoding/json"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/node/store/recordkind"
)

// isDisposable reports whether a pure cache may have the record.
func (s *Store) isDisposable(key string, value []byte) bool {
	switch {
	case strings.HasPrefix(key, leafPrefix+string(s.self)): // all logs, until the node's author is known
		return strings.HasSuffix(key, indexKey(0)) // the first entry follows from the keys
	case strings.HasPrefix(key, recordkind.DomainOwner): // once the user relies on one, it is like an alias
		var name struct {
			Used     bool   `json:"used"`
			Declined string `json:"declined"`
		}
		err := json.Unmarshal(value, &name)
		return err == nil && !name.Used && name.Declined == ""
	}
	return recordkind.Of(key).Has(recordkind.Disposable)
}

func (s *Store) isOwnHead(key string) bool {
	author, isHead := strings.CutPrefix(key, headPrefix)
	return isHead && author == string(s.self)
}

// hasOnlyDisposable reports whether all records are disposable. It skips over each disposable kind.
func (s *Store) hasOnlyDisposable(txn *badger.Txn) (bool, error) {
	if entries, err := size(txn, s.self); err != nil || entries > 1 {
		return false, err
	}
	it := txn.NewIterator(badger.IteratorOptions{})
	defer it.Close()
	for it.Rewind(); it.Valid(); {
		key := string(it.Item().Key())
		if kind := recordkind.Of(key); kind.Has(recordkind.Disposable) {
			next := []byte(kind.Prefix)
			next[len(next)-1]++
			it.Seek(next)
			continue
		}
		if value, err := it.Item().ValueCopy(nil); err != nil || !s.isDisposable(key, value) {
			return false, err
		}
		it.Next()
	}
	return true, nil
}
