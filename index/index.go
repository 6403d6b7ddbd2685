package index

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/blevesearch/bleve/v2"
	"github.com/blevesearch/bleve/v2/index/scorch"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
)

// Errors returned by this package, besides I/O errors.
var (
	// ErrRebuild means that the index on disk is corrupt or has another version. Call [Create] and apply the ledger
	// again.
	ErrRebuild = errors.New("index must be rebuilt")
	// ErrNotFound says that no release is known by that name.
	ErrNotFound = sentinel.ErrNotIndexed
	// ErrBadQuery says that a query is too long or does not parse.
	ErrBadQuery = errors.New("bad query")
)

// version is the index format version. Increase it when documents or their analysis change, or when other data derived
// from log entries must be rebuilt. Version 3 added OpenPGP signature keys; 4, images shared from other registries; 5,
// one document per name of such an image; 6, reputation scores and run reports; 7, several terms per field; 8,
// stems, version lines, preferred names and inherited descriptions; 9, parts of compound words; and 10, the descriptions
// that revoked tags gave.
const version = "10"

var (
	versionKey = []byte("dockchain/version")
	flushKey   = []byte("dockchain/flush") // dummy key that gives flush a batch to wait for
)

// Index is an open index. Its methods may be called concurrently.
type Index struct {
	dir string // directory of the index files; "" for an in-memory index
	log *slog.Logger

	mu     sync.RWMutex // held for writing while idx is replaced or closed
	idx    bleve.Index
	closed bool

	preferredSet atomic.Pointer[map[ledger.AuthorID]bool] // trusted authors, ranked first; written under applyMu
	standings    atomic.Pointer[map[Repo]int]             // reputation scores; written under applyMu

	applyMu sync.Mutex                    // serializes updates; acquired before mu
	logs    map[ledger.AuthorID]logCursor // how much of each author's log is indexed; guarded by applyMu
	ranks   atomic.Pointer[rankCache]     // cached sort keys

	compactMu sync.Mutex // serializes Compact; acquired before applyMu
}

// Open opens or creates the index in dir. An empty dir gives an in-memory index. It returns ErrRebuild if the existing
// index is unusable.
func Open(dir string, log *slog.Logger) (*Index, error) {
	if dir == "" {
		return Create("", log)
	}
	if names, err := filesys.ListDir(dir); err == nil && len(names) == 0 {
		return Create(dir, log)
	} else if err != nil {
		return nil, fmt.Errorf("opening index: %w", err)
	}
	x := newIndex(dir, log)
	if err := x.open(); err != nil {
		return nil, fmt.Errorf("opening index: %w", err)
	}
	return x, nil
}

// Create creates an empty index in dir, replacing any existing one. If dir is "", the index is in memory. If the
// process crashes during Create, the next Open returns ErrRebuild.
func Create(dir string, log *slog.Logger) (*Index, error) {
	x := newIndex(dir, log)
	if err := x.create(); err != nil {
		return nil, fmt.Errorf("making index: %w", err)
	}
	return x, nil
}

func newIndex(dir string, log *slog.Logger) *Index {
	if err := registerTokenizer(); err != nil {
		panic(err) // only if the name is already registered
	}
	x := &Index{dir: dir, log: log}
	x.ranks.Store(&rankCache{})
	return x
}

// bleveConfig returns Bleve's options: wait one second for another process's lock, and persist batches asynchronously.
// Lost batches are reapplied after a crash, whereas syncing would add milliseconds to every entry.
func bleveConfig() map[string]any {
	return map[string]any{
		"bolt_timeout":           "1s",
		"unsafe_batch":           true,
		"asyncErrorCallbackName": pauseCallback(),
		"scorchMergePlanOptions": map[string]any{"FloorSegmentSize": floorSegmentSize},
	}
}

// floorSegmentSize is the number of documents up to which segments count as equally small. With Bleve's 2,000, each
// batch of a long log makes it rewrite the earlier ones.
const floorSegmentSize = 200

// pauseCallback registers a pause after each failed background write, and returns its name. Without it, Bleve retries
// in a busy loop on a full disk. Updates stay searchable in memory meanwhile.
var pauseCallback = sync.OnceValue(func() string {
	const name = "dockchain/pause"
	scorch.RegistryAsyncErrorCallbacks[name] = func(error, string) { time.Sleep(time.Second) }
	return name
})

// removeIndex deletes the index directory dir. If dir is a symbolic link or a mount point, it deletes only the index's
// own files inside.
func removeIndex(dir string) error {
	info, err := os.Stat(dir)
	if err != nil || !info.IsDir() || (!filesys.IsLink(dir) && !filesys.OnDifferentMounts(filepath.Dir(dir), dir)) {
		return filesys.RemoveTree(dir)
	}
	return errors.Join(os.RemoveAll(filepath.Join(dir, "index_meta.json")), filesys.RemoveTree(filepath.Join(dir, "store")))
}

func (index *Index) create() error {
	if index.dir != "" {
		if err := removeIndex(index.dir); err != nil {
			return err
		}
	}
	idx, err := bleve.NewUsing(index.dir, newMapping(), scorch.Name, scorch.Name, bleveConfig())
	if err != nil {
		return err
	}
	if err := idx.SetInternal(versionKey, []byte(version)); err != nil {
		return errors.Join(err, idx.Close())
	}
	index.idx, index.logs = idx, map[ledger.AuthorID]logCursor{}
	index.ranks.Load().reset()
	if index.preferredSet.Load() == nil {
		index.preferredSet.Store(&map[ledger.AuthorID]bool{})
		index.standings.Store(&map[Repo]int{})
	}
	return index.saveSortState()
}

// open opens the index on disk and reports any damage as ErrRebuild, whether Bleve returns an error, panics, or faults
// on a truncated file.
func (index *Index) open() error {
	if err := checkSegments(filepath.Join(index.dir, "store")); err != nil {
		return fmt.Errorf("%w: %w", ErrRebuild, err)
	}
	return catchCorruption(func() error {
		idx, err := bleve.OpenUsing(index.dir, bleveConfig())
		if err != nil {
			return fmt.Errorf("%w: %w", ErrRebuild, err)
		}
		index.idx = idx
		if err := index.check(); err != nil {
			return errors.Join(err, idx.Close())
		}
		return nil
	})
}

func (index *Index) check() error {
	v, err := index.idx.GetInternal(versionKey)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRebuild, err)
	}
	if string(v) != version {
		return fmt.Errorf("%w: another version of the program wrote it, %.8q and not %q", ErrRebuild, v, version)
	}
	if index.logs, err = index.loadLogs(); err != nil {
		return fmt.Errorf("%w: %w", ErrRebuild, err)
	}
	if err := index.loadSortState(); err != nil {
		return fmt.Errorf("%w: %w", ErrRebuild, err)
	}
	return nil
}

// catchCorruption runs f on files that may be damaged: a panic of the library and a
// fault in its mapped files become ErrRebuild.
func catchCorruption(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: its files are damaged: %v", ErrRebuild, r)
		}
	}()
	return f()
}

// Reset empties the index for a rebuild. Concurrent searches block until it returns.
func (index *Index) Reset() error {
	index.applyMu.Lock()
	defer index.applyMu.Unlock()
	index.mu.Lock()
	defer index.mu.Unlock()
	if index.closed {
		return fmt.Errorf("emptying index: %w", bleve.ErrorIndexClosed)
	}
	if err := index.idx.Close(); err != nil {
		index.log.Warn("cannot close the index that will be replaced", "err", err)
	}
	if err := index.create(); err != nil {
		return fmt.Errorf("emptying index: %w", err)
	}
	return nil
}

// Close flushes and closes the index. Other methods fail afterwards.
func (index *Index) Close() error {
	index.mu.Lock()
	defer index.mu.Unlock()
	if index.closed {
		return nil
	}
	index.closed = true
	err := index.flush()
	if errors.Is(err, syscall.ENOSPC) {
		err = nil // the next start applies the missing entries again
	}
	if err := errors.Join(err, index.idx.Close()); err != nil {
		return fmt.Errorf("closing index: %w", err)
	}
	return nil
}

// flushTimeout limits how long Close waits for pending writes.
const flushTimeout = 10 * time.Second

// minFlushSpace is the free disk space, in bytes, below which flush does not wait.
const minFlushSpace = 1 << 20

// flush waits until all earlier updates of the index are on disk.
func (index *Index) flush() error {
	if index.dir == "" {
		return nil
	}
	if space, err := filesys.SpaceOf(index.dir); err == nil && space.Free < minFlushSpace {
		return syscall.ENOSPC
	}
	batch, done := index.idx.NewBatch(), make(chan error, 1)
	batch.SetInternal(flushKey, nil)
	batch.SetPersistedCallback(func(err error) { done <- err })
	if err := index.idx.Batch(batch); err != nil {
		return err
	}
	select {
	case err := <-done:
		return err
	case <-time.After(flushTimeout):
		return errors.New("it could not be written to disk in time; missing entries will be applied again")
	}
}

// snapshot returns a read snapshot, which the caller must close.
func (index *Index) snapshot() (*scorch.IndexSnapshot, error) {
	inner, err := index.idx.Advanced()
	if err != nil {
		return nil, err
	}
	reader, err := inner.Reader()
	if err != nil {
		return nil, err
	}
	return reader.(*scorch.IndexSnapshot), nil // create always makes a scorch index
}

// run executes a Bleve search under the read lock and converts panics to ErrRebuild.
func (index *Index) run(ctx context.Context, req *bleve.SearchRequest) (res *bleve.SearchResult, err error) {
	index.mu.RLock()
	defer index.mu.RUnlock()
	err = catchCorruption(func() error {
		res, err = index.idx.SearchInContext(ctx, req)
		return err
	})
	return res, err
}

var errNoRecord = errors.New("document without record")

// decodeRecord decodes into v the JSON record that is stored among the fields of a Bleve search hit.
func decodeRecord(fields map[string]any, v any) error {
	s, ok := fields[fieldRec].(string)
	if !ok {
		return fmt.Errorf("%w: %w", ErrRebuild, errNoRecord)
	}
	if err := json.Unmarshal([]byte(s), v); err != nil {
		return fmt.Errorf("%w: %w", ErrRebuild, err)
	}
	return nil
}
