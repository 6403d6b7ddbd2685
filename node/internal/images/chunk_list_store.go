package images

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

// maxChunkListBytes bounds the lists on the disk, in bytes: those of some 100 GB of layers.
const maxChunkListBytes = 64 << 20

// A shelf has encoded lists as files that are named after their layers. It may lose any of them,
// as after a crash: they are made again.
type chunkListStore struct {
	dir      string // "": there is none
	maxBytes int64
	mu       sync.Mutex
}

func (s *chunkListStore) path(d digest.Digest) string {
	return filepath.Join(s.dir, d.Algorithm().String()+"-"+d.Encoded())
}

// get is the list of a layer, nil where it is not here.
func (s *chunkListStore) get(d digest.Digest) []byte {
	if s.dir == "" {
		return nil
	}
	b, err := os.ReadFile(s.path(d))
	if err != nil {
		return nil
	}
	now := time.Now()
	_ = os.Chtimes(s.path(d), now, now) // what was used last is kept longest
	return b
}

func (s *chunkListStore) drop(d digest.Digest) {
	if s.dir != "" {
		_ = os.Remove(s.path(d))
	}
}

// put keeps a list, and gives up the ones that were not used for longest.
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

// layers are those of which there is a list.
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
