package delta

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
)

// maxChunkListBytes limits the disk space of cached chunk lists. It is enough for about 100 GB of layers.
const maxChunkListBytes = 64 << 20

// A chunkListStore caches encoded chunk lists on disk, in one file per layer. A lost list, for example after a crash,
// is computed again.
type chunkListStore struct {
	dir      string // directory of the cache files; "" disables the cache
	maxBytes int64
	mu       sync.Mutex
}

func (s *chunkListStore) path(d digest.Digest) string {
	return filepath.Join(s.dir, d.Algorithm().String()+"-"+d.Encoded())
}

// get returns the chunk list of layer d, or nil if it is not cached.
func (s *chunkListStore) get(d digest.Digest) []byte {
	if s.dir == "" {
		return nil
	}
	b, err := os.ReadFile(s.path(d))
	if err != nil {
		return nil
	}
	now := time.Now()
	_ = os.Chtimes(s.path(d), now, now) // for LRU eviction
	return b
}

func (s *chunkListStore) drop(d digest.Digest) {
	if s.dir != "" {
		_ = os.Remove(s.path(d))
	}
}

// put caches the chunk list of layer d, and evicts the least recently used lists if needed.
func (s *chunkListStore) put(d digest.Digest, b []byte) error {
	if s.dir == "" {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	if err := s.evict(int64(len(b))); err != nil {
		return err
	}
	part := filepath.Join(s.dir, tempName)
	if err := os.WriteFile(part, b, 0o600); err != nil {
		return errors.Join(err, os.Remove(part))
	}
	return os.Rename(part, s.path(d))
}

const tempName = "part"

func (s *chunkListStore) evict(n int64) error {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	var all []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			all = append(all, info)
			n += info.Size()
		}
	}
	slices.SortFunc(all, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
	for _, info := range all {
		if n <= s.maxBytes {
			break
		}
		if err := os.Remove(filepath.Join(s.dir, info.Name())); err != nil {
			return err
		}
		n -= info.Size()
	}
	return nil
}

// layers returns the digests of the layers that have a cached chunk list.
func (s *chunkListStore) layers() (all []digest.Digest) {
	if s.dir == "" {
		return nil
	}
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil
	}
	for _, e := range entries {
		if d := digest.Digest(strings.Replace(e.Name(), "-", ":", 1)); d.Validate() == nil {
			all = append(all, d)
		}
	}
	return all
}
