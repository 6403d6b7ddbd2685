package images

import (
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/kv"
)

// PinKey begins the keys of pins in the bucket store.Storage. The digest of the image follows.
const PinKey = "pin/"

// IsPinned reports whether the user pinned an image, by its root. One whose pin cannot be read
// counts as pinned.
func (s *Seeder) IsPinned(root digest.Digest) bool {
	err := s.deps.Store.Storage().View(func(tx kv.Txn) error {
		_, err := tx.Get(PinKey + root.String())
		return err
	})
	return !errors.Is(err, kv.ErrNotFound)
}
