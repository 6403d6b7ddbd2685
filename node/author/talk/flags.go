package talk

import (
	"strings"
	"sync"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// Database key prefixes that mark, in order: repositories whose threads are kept up to date, read messages, muted
// authors, messages written here, and delivered private messages.
const aboutKey, readKey, mutedKey, ownKey, sentKey = "about/", "read/", "muted/", "own/", "sent/"

// A flagStore is a persistent set of keys, with a copy in memory.
type flagStore struct {
	bucket kv.Bucket
	mu     sync.Mutex
	keys   map[string]map[string]bool // the stored keys, grouped by key prefix
}

func (s *flagStore) load(b kv.Bucket) error {
	s.bucket, s.keys = b, map[string]map[string]bool{aboutKey: {}, readKey: {}, mutedKey: {}, ownKey: {}, sentKey: {}}
	return b.View(func(tx kv.Txn) error {
		for kind, keys := range s.keys {
			for key := range kv.Keys(tx, "talk/"+kind, "") {
				keys[key] = true
			}
		}
		return tx.Err()
	})
}

func (s *flagStore) has(key string) bool {
	kind, rest, _ := strings.Cut(key, "/")
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.keys[kind+"/"][rest]
}

func (s *flagStore) all(kind string) (all []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key := range s.keys[kind] {
		all = append(all, key)
	}
	return all
}

// set adds keys with the prefix kind if on is true, and removes them otherwise.
func (s *flagStore) set(on bool, kind string, keys ...string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var changed []string
	for _, key := range keys {
		if s.keys[kind][key] != on {
			changed = append(changed, key)
		}
	}
	if changed == nil {
		return nil
	}
	err := s.bucket.Update(func(tx kv.Txn) (err error) {
		for i := 0; i < len(changed) && err == nil; i++ {
			if on {
				err = tx.Set("talk/"+kind+changed[i], nil)
			} else {
				err = tx.Delete("talk/" + kind + changed[i])
			}
		}
		return err
	})
	if err != nil {
		return api.SpaceError(err)
	}
	for _, key := range changed {
		if s.keys[kind][key] = true; !on {
			delete(s.keys[kind], key)
		}
	}
	return nil
}
