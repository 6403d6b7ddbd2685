package store

import (
	"encoding/json"
	"strings"

	"github.com/dgraph-io/badger/v4"
)

// disposablePrefixes lists the records that a node can get again, or do without. Any other record makes the node more
// than a cache, so a new kind of record is safe until it is added here.
var disposablePrefixes = []string{
	// Others' logs, and what is derived from them. isDisposable excepts the node's own entries.
	"ledger/", releasePrefix, sharePrefix, subjectPrefix, usagePrefix, cosignedPrefix,
	"storage/notice/", "storage/custody/", "storage/seen/", "storage/rejected-head/", "storage/log-budget/",
	"storage/excerpt/",
	"storage/claims/", "storage/sealed-wanted/", "storage/salvaged/",
	// Cached and fetched images.
	upstreamPrefix, localImagePrefix, torrentPrefix, infoPrefix, torrentOfPrefix,
	"storage/used/", "storage/name/", "storage/part/", "storage/beside/", "storage/removed/", "storage/fetching/",
	"storage/spare/", "storage/readme/", "storage/indexes/", "storage/containerd/", "storage/loaded/",
	"storage/loaded-root/", "storage/mounted/", "storage/loop-held/", "storage/order/",
	// A witness that loses its records gets a new key.
	witnessPrefix,
	// Peers, statistics and the progress of background work.
	"meta/", peerPrefix, reputationPrefix, notifyPrefix, limitsPrefix, "standing/order", "standing/ran/",
	"storage/clock", "storage/scrub", "storage/news/", "storage/guests/", "storage/dating/", "storage/journal-endpoint/",
}

// claimedPrefix has the owners of domains; see package claims. Once the user relies on one, it is like an alias.
const claimedPrefix = "storage/claimed/"

// disposablePrefix returns the entry of disposablePrefixes that key has, or "".
func disposablePrefix(key string) string {
	for _, prefix := range disposablePrefixes {
		if strings.HasPrefix(key, prefix) {
			return prefix
		}
	}
	return ""
}

func (s *Store) isDisposable(key string, value []byte) bool {
	switch {
	case strings.HasPrefix(key, leafPrefix+string(s.self)): // all logs, until the node's author is known
		return strings.HasSuffix(key, indexKey(0)) // the first entry follows from the keys
	case strings.HasPrefix(key, claimedPrefix):
		var name struct {
			Used     bool   `json:"used"`
			Declined string `json:"declined"`
		}
		err := json.Unmarshal(value, &name)
		return err == nil && !name.Used && name.Declined == ""
	}
	return disposablePrefix(key) != ""
}

func (s *Store) isOwnHead(key string) bool {
	author, isHead := strings.CutPrefix(key, headPrefix)
	return isHead && author == string(s.self)
}

// hasOnlyDisposable reports whether all records are disposable. It skips over each of the disposablePrefixes.
func (s *Store) hasOnlyDisposable(txn *badger.Txn) (bool, error) {
	if entries, err := size(txn, s.self); err != nil || entries > 1 {
		return false, err
	}
	it := txn.NewIterator(badger.IteratorOptions{})
	defer it.Close()
	for it.Rewind(); it.Valid(); {
		key := string(it.Item().Key())
		if prefix := disposablePrefix(key); prefix != "" {
			next := []byte(prefix)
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
