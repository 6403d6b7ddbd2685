package index

import (
	"bytes"
	"cmp"
	"strings"
	"sync/atomic"

	"github.com/dockchains/dockchain/internal/versions"
)

// A tagKey orders a document among the tags of its repository. It is cached, because a search compares all of them.
type tagKey struct {
	version  string // see versions.AppendKey
	isShared bool
	logIndex atomic.Uint64 // 0 until a tie needs it
}

// tagKey returns the key of d, whose segment must have been scanned.
func (d docAddress) tagKey() (*tagKey, error) {
	cached := &d.segment.ranks.tags[d.number]
	if key := cached.Load(); key != nil {
		return key, nil
	}
	id, err := d.id()
	if err != nil {
		return nil, err
	}
	var buffer [32]byte
	key := &tagKey{version: string(versions.AppendKey(buffer[:0], tagOf(id)))}
	_, key.isShared = sharedNameOf(id)
	cached.Store(key)
	return key, nil
}

func (k *tagKey) logIndexOf(d docAddress) (uint64, error) {
	if n := k.logIndex.Load(); n != 0 {
		return n, nil
	}
	n, err := d.logIndex()
	k.logIndex.Store(n)
	return n, err
}

// compareTags orders two documents of one repository: the best tag first, and then the newest release.
func compareTags(a, b docAddress) (int, error) {
	keyA, err := a.tagKey()
	if err != nil {
		return 0, err
	}
	keyB, err := b.tagKey()
	if err != nil {
		return 0, err
	}
	if order := strings.Compare(keyB.version, keyA.version); order != 0 {
		return order, nil
	}
	if !keyA.isShared {
		indexA, errA := keyA.logIndexOf(a)
		indexB, errB := keyB.logIndexOf(b)
		if err := cmp.Or(errA, errB); err != nil || indexA != indexB {
			return cmp.Compare(indexB, indexA), err
		}
	}
	return compareIDs(a, b)
}

func compareIDs(a, b docAddress) (int, error) {
	idA, errA := a.id()
	idB, errB := b.id()
	return bytes.Compare(idA, idB), cmp.Or(errA, errB)
}

func tagOf(id []byte) string { return string(id[bytes.LastIndexByte(id, ':')+1:]) }
