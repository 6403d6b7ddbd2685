package seed

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// usedKey is the database key prefix for the last-use times of images. The root digest follows it.
const usedKey = "used/"

// accessTimes buffers the last-use times of images until they are saved.
type accessTimes struct {
	mu sync.Mutex
	at map[digest.Digest]time.Time
}

// Touch records that an image is being used now. FlushAccessTimes saves the time.
func (li *LocalImages) Touch(root digest.Digest) { li.TouchAt(root, li.deps.Clock.Now()) }

// TouchAt records an earlier use of an image, unless there has been another since.
func (li *LocalImages) TouchAt(root digest.Digest, at time.Time) {
	li.accessTimes.mu.Lock()
	defer li.accessTimes.mu.Unlock()
	if li.accessTimes.at == nil {
		li.accessTimes.at = map[digest.Digest]time.Time{}
	}
	if last := li.accessTimes.at[root]; last.Before(at) || last.After(li.deps.Clock.Now()) {
		li.accessTimes.at[root] = at
	}
}

// LastAccess returns the later of two times: the last recorded use of the image root, and the argument named
// otherwise.
func (li *LocalImages) LastAccess(root digest.Digest, otherwise time.Time) time.Time {
	li.accessTimes.mu.Lock()
	at, ok := li.accessTimes.at[root]
	li.accessTimes.mu.Unlock()
	if ok {
		return at
	}
	err := li.deps.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(usedKey + root.String())
		if err == nil {
			at, err = DecodeUsed(b)
		}
		return err
	})
	if err != nil || at.Before(otherwise) {
		return otherwise
	}
	return at
}

// DecodeUsed parses a stored last-use time.
func DecodeUsed(b []byte) (time.Time, error) { return time.Parse(time.RFC3339, string(b)) }

// FlushAccessTimes saves the buffered last-use times to the database.
func (li *LocalImages) FlushAccessTimes() {
	st := &li.accessTimes
	st.mu.Lock()
	all := maps.Clone(st.at)
	st.mu.Unlock()
	for roots := range slices.Chunk(slices.Collect(maps.Keys(all)), keysPerTxn) {
		err := li.deps.Store.Storage().Update(func(tx kv.Txn) error {
			for _, root := range roots {
				at := all[root].UTC().AppendFormat(nil, time.RFC3339Nano)
				if err := tx.Set(usedKey+root.String(), at); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			li.log.Warn("cannot save when images were used", "err", err)
			return
		}
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	for root, at := range all {
		if st.at[root].Equal(at) {
			delete(st.at, root)
		}
	}
}

// DeleteAccessTime deletes the last-use time of a removed image. A failure only leaves a stale record, and is logged.
func (li *LocalImages) DeleteAccessTime(root digest.Digest) {
	li.accessTimes.mu.Lock()
	delete(li.accessTimes.at, root)
	li.accessTimes.mu.Unlock()
	if err := kv.MakeRoom(li.deps.Store.Storage(), func(tx kv.Txn) error { return tx.Delete(usedKey + root.String()) }); err != nil {
		li.log.Warn("cannot remove the record of a removed image", "digest", root, "err", err)
	}
}
