package seed

import (
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// PinKey begins the keys of pins in the bucket store.Storage. The digest of the image follows.
const PinKey = "pin/"

// IsPinned reports whether the user pinned the image with the given root digest. It returns true after a read error.
func (li *LocalImages) IsPinned(root digest.Digest) bool {
	err := li.deps.Store.Storage().View(func(tx kv.Txn) error {
		_, err := tx.Get(PinKey + root.String())
		return err
	})
	return !errors.Is(err, kv.ErrNotFound)
}
