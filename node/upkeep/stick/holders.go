package stick

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// holdersKey is the record of [holders] in the bucket store.Storage. Without it, sticks unpin no digest.
const holdersKey = "stick-holders"

// holders lists the imported sticks that still need each TAG@DIGEST, by their [Contents.identity].
type holders map[string][]string

func (h holders) add(line, stick string) {
	if !slices.Contains(h[line], stick) {
		h[line] = append(h[line], stick)
	}
}

// remove reports whether stick has held line.
func (h holders) remove(line, stick string) bool {
	i := slices.Index(h[line], stick)
	if i >= 0 {
		h[line] = slices.Delete(h[line], i, i+1)
	}
	return i >= 0
}

func (s *Service) loadHolders() holders {
	h := holders{}
	_ = s.deps.Store.Storage().View(func(tx kv.Txn) error { // in doubt, every pin stays
		b, err := tx.Get(holdersKey)
		if err != nil {
			return err
		}
		return json.Unmarshal(b, &h)
	})
	return h
}

// saveHolders saves h, without the images that are no longer pinned.
func (s *Service) saveHolders(h holders) error {
	if len(h) == 0 {
		return nil
	}
	maps.DeleteFunc(h, func(line string, sticks []string) bool {
		_, root, _ := strings.Cut(line, "@")
		return len(sticks) == 0 || !s.deps.Pins.IsPinned(digest.Digest(root))
	})
	b, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return s.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(holdersKey, b) })
}
