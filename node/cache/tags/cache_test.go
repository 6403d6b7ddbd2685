package tags

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// tagStore is the part of a Resolver that stores the tags of Docker Hub's org/app.
type tagStore struct{ *Resolver }

func newTagStore(records kv.Bucket) tagStore {
	return tagStore{&Resolver{
		deps:   Deps{Records: records},
		log:    authortest.DiscardLogger,
		memory: LoadAnswers(records, time.Now, authortest.DiscardLogger),
		limit:  &tagLimit{records: records, keep: 100, batch: 10},
	}}
}

func (s tagStore) put(tag, content string, second int) {
	root := image.Descriptor{MediaType: image.MediaTypeDockerManifest, Digest: digest.FromString(content), Size: 1}
	rec := pulled.TagRecord{Root: root, Checked: time.Unix(int64(second), 0)}
	s.saveTag(upstream.Ref{Host: "docker.io", Repo: "org/app", Tag: tag}, rec)
}

func (s tagStore) list() (tags []string) {
	for ref := range s.CachedTags("") {
		tags = append(tags, ref.Tag)
	}
	slices.Sort(tags)
	return tags
}

func TestTagLimit(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		added, restartEvery, left int
		maxScanned                int64
	}{
		"below the limit":   {50, 1000, 50, 110},
		"before a trim":     {300, 1000, 109, 30 * 110},
		"after a trim":      {301, 1000, 100, 31 * 110},
		"frequent restarts": {301, 5, 100, 61 * 110},
	} {
		records := &authortest.ScanCounter{Bucket: &kv.Mem{}}
		var s tagStore
		for i := range tt.added {
			if i%tt.restartEvery == 0 {
				s = newTagStore(records)
			}
			s.put(fmt.Sprintf("%03d", i), "a", i)
			s.put("000", "a", i) // the first tag stays in use
		}
		if free, locked := records.InViews.Load(), records.InUpdates.Load(); free > tt.maxScanned || locked > 0 {
			t.Errorf("%s: scanned %d records, and %d under the write lock", name, free, locked)
		}
		oldest := []string{"000", fmt.Sprintf("%03d", tt.added-tt.left+1)}
		if got := s.list(); len(got) != tt.left || !slices.Equal(got[:2], oldest) {
			t.Errorf("%s: got %v, want %d tags from %v", name, got, tt.left, oldest)
		}
	}
}

func TestTagIndexDeletesImage(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{
		"docker.io/org/app":       {"moved", "other"},
		"index.docker.io/org/app": {"moved", "other"},
		"docker.io/org/ap":        {"1", "2", "moved", "other"},
	} {
		records := &kv.Mem{}
		s := newTagStore(records)
		for tag, content := range map[string]string{"1": "a", "2": "a", "moved": "a", "other": "b"} {
			s.put(tag, content, 1)
		}
		var index pulled.TagIndex
		_ = records.View(func(tx kv.Txn) error { index = pulled.ReadTagIndex(tx); return nil })
		s.put("moved", "b", 2)
		err := records.Update(func(tx kv.Txn) error { return index.DeleteImage(tx, name, digest.FromString("a")) })
		if got := s.list(); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
		}
	}
}
