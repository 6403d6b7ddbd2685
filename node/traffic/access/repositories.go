package access

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// restrictedKey is the key prefix of restricted repositories:
//
//	restricted/HOST/REPO    spelled as in the pull; no value, or liftedMark
const restrictedKey = "restricted/"

// liftedMark is the value of a record whose restriction has ended.
const liftedMark = "lifted"

// maxRepositories limits the restricted names. At the limit, Add fails instead of evicting a name, because the node
// must not forget that a repository is private.
const maxRepositories = 10_000

// Repositories is the set of restricted repositories: those that were read with a client's login. It is safe for
// concurrent use.
type Repositories struct {
	records kv.Bucket

	mu        sync.RWMutex
	names     []upstream.Ref // only ever appended to
	canonical map[string]bool
}

// LoadRepositories reads the restricted repositories from records. It forgets those for which isCached returns false.
func LoadRepositories(records kv.Bucket, isCached func(kv.Txn, upstream.Ref) bool) (*Repositories, error) {
	r := &Repositories{records: records, canonical: map[string]bool{}}
	var unused []string
	err := records.View(func(tx kv.Txn) error {
		for _, name := range slices.Collect(kv.Keys(tx, restrictedKey, "")) {
			if ref, err := upstream.ParseRef(name); err == nil && isCached(tx, ref) {
				mark, _ := tx.Get(restrictedKey + name) // without one, the restriction stands
				r.names = append(r.names, ref)
				r.canonical[ref.Repository()] = r.canonical[ref.Repository()] || string(mark) != liftedMark
			} else if restrictedKey+name != restrictedSentinel {
				unused = append(unused, name)
			}
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("reading which repositories need a login: %w", err)
	}
	for _, name := range unused { // a full disk must not stop the node; the next start tries again
		_ = records.Update(func(tx kv.Txn) error { return tx.Delete(restrictedKey + name) })
	}
	return r, nil
}

// Has reports whether ref's repository is restricted, under any spelling of its name.
func (r *Repositories) Has(ref upstream.Ref) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.canonical[ref.Repository()]
}

// All returns the repositories that are or were restricted, once for each spelling. The caller must not modify them.
func (r *Repositories) All() []upstream.Ref {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.names
}

// Add restricts ref's repository. The record is written before any content, so that a restart exposes nothing.
func (r *Repositories) Add(ref upstream.Ref) error {
	ref.Tag, ref.Digest = "", ""
	r.mu.Lock()
	defer r.mu.Unlock()
	isKnown := slices.Contains(r.names, ref)
	if isKnown && r.canonical[ref.Repository()] {
		return nil
	}
	if !isKnown && len(r.names) >= maxRepositories {
		return fmt.Errorf("this node already caches %d private repositories", maxRepositories)
	}
	// These few small records may use the database's reserve, so that private images can be pulled on a full disk.
	err := kv.MakeRoom(r.records, func(tx kv.Txn) error { return tx.Set(restrictedKey+ref.Name(), nil) })
	if err != nil {
		return fmt.Errorf("saving that %s needs a login: %w", ref, err)
	}
	r.canonical[ref.Repository()] = true
	if !isKnown {
		r.names = append(r.names, ref)
	}
	return nil
}

// Lift ends the restriction of ref's repository. If it returns an error, the repository stays restricted.
func (r *Repositories) Lift(ref upstream.Ref) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.canonical[ref.Repository()] {
		return nil
	}
	err := kv.MakeRoom(r.records, func(tx kv.Txn) (err error) {
		for _, name := range r.names {
			if name.Repository() == ref.Repository() {
				err = errors.Join(err, tx.Set(restrictedKey+name.Name(), []byte(liftedMark)))
			}
		}
		return err
	})
	r.canonical[ref.Repository()] = err != nil
	return err
}
