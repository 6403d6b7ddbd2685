// Package index is the catalogue of releases and its full-text search.
//
// It is folded from ledger entries and owns nothing that they do not say: it
// can be thrown away and folded again at any time, and then gives the same
// answers. Of the releases of one author/repo:tag, the latest one in its author's
// log counts, unless that log takes it back.
//
// # Documents
//
// The index is a Bleve v2 scorch index (https://blevesearch.com) with four sorts
// of documents. The id of a release is its ref, so that answers whose scores
// are equal come in the order of refs:
//
//	r/bafkrei…/debian:12   {kind: release, referrers or revoked, repo, tag, author, digest, infohash,
//	                        name, title, text: words; platform, label: exact;
//	                        begins: the beginnings of the name and of its words;
//	                        rec: the Record as JSON, stored}
//	s/docker.io/library/debian:12
//	                       {kind: shared, repo, tag, name, begins: as above; by: who share it
//	                        whom the user prefers}
//	w/bafkrei…/docker.io/library/debian:12
//	                       {sharer, of: the name, said: what the author says that it
//	                        was, as one term}: by these a name comes and goes, and is told of
//	l/bafkrei…             {kind: log, rec: {"next":7,"top":9}}: how much of a
//	                        log was applied, in the same batch as its releases
//
// Words are runs of letters and digits, in lower case; every Han, Hiragana and
// Katakana character is a word.
//
// # Queries
//
// See [Parse] for what people type and [Index.Search] for the order of answers.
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
	"time"

	"github.com/blevesearch/bleve/v2"
	"github.com/blevesearch/bleve/v2/index/scorch"

	"github.com/dockchains/dockchain/ledger"
)

// What can go wrong, besides the disk.
var (
	// ErrRebuild says that the index on disk cannot be used: damaged, torn, or
	// of another version. Make it anew with [Create] and apply the ledgers.
	ErrRebuild = errors.New("index must be rebuilt")
	// ErrNotFound says that no release is known by that name.
	ErrNotFound = errors.New("not in the index")
	// ErrBadQuery says that a query is too long or does not parse.
	ErrBadQuery = errors.New("bad query")
)

// version changes with the documents or their analysis, and where what else is noted of each
// entry has to be noted anew: 3 came with the keys of OpenPGP signatures,
// 4 with shared images, 5 with a document for each name of these, 6 with the standing of
// repositories, and with what people say of what they run,
// 7 with several terms in one field.
const version = "7"

var (
	versionKey = []byte("dockchain/version")
	flushKey   = []byte("dockchain/flush") // no value of its own: its batch is what is waited for
)

// Index is an open index. Its methods may be called concurrently.
type Index struct {
	dir string // "" in memory
	log *slog.Logger

	mu     sync.RWMutex // held for writing while idx is replaced or closed
	idx    bleve.Index
	closed bool

	preferredSet atomic.Pointer[map[ledger.AuthorID]bool] // whom the user prefers; changes under fold
	standings    atomic.Pointer[map[Repo]int]             // of repositories; changes under fold

	applyMu sync.Mutex                    // held while applying, so that what is newest is decided once; taken before mu
	logs    map[ledger.AuthorID]logCursor // guarded by fold
	ranks   atomic.Pointer[rankCache]     // what answers are sorted by
}

// Open opens the index in dir, making it where there is none; "" is an empty
// one in memory. ErrRebuild when what is there cannot be used.
func Open(dir string, log *slog.Logger) (*Index, error) {
	if dir == "" {
		return Create("", log)
	}
	if names, err := os.ReadDir(dir); errors.Is(err, os.ErrNotExist) || err == nil && len(names) == 0 {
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

// Create makes an empty index in dir in place of whatever is there; "" makes
// one in memory. A crash on the way leaves an index that Open refuses with
// ErrRebuild.
func Create(dir string, log *slog.Logger) (*Index, error) {
	x := newIndex(dir, log)
	if err := x.create(); err != nil {
		return nil, fmt.Errorf("making index: %w", err)
	}
	return x, nil
}

func newIndex(dir string, log *slog.Logger) *Index {
	if err := registerTokenizer(); err != nil {
		panic(err) // of a name that is taken
	}
	x := &Index{dir: dir, log: log}
	x.ranks.Store(&rankCache{})
	return x
}

// bleveConfig: the index waits a second for another process to let go of it.
// Batches are written behind: what a crash loses is folded again, and waiting
// for the disk would cost every entry heard of some milliseconds more.
func bleveConfig() map[string]any {
	return map[string]any{"bolt_timeout": "1s", "unsafe_batch": true}
}

func (index *Index) create() error {
	if index.dir != "" {
		if err := os.RemoveAll(index.dir); err != nil {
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

// open takes over what is on disk. Everything that is wrong with it is
// ErrRebuild, whatever its form: Bleve reports some damage, panics on some,
// and faults on a file cut short.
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
			err = fmt.Errorf("%w: reading it panicked: %v", ErrRebuild, r)
		}
	}()
	return f()
}

// Reset empties the index, for folding it again. Searches meanwhile wait.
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

// Close undoes Open. What is called later fails.
func (index *Index) Close() error {
	index.mu.Lock()
	defer index.mu.Unlock()
	if index.closed {
		return nil
	}
	index.closed = true
	if err := errors.Join(index.flush(), index.idx.Close()); err != nil {
		return fmt.Errorf("closing index: %w", err)
	}
	return nil
}

// flushTimeout bounds how long Close waits for what is written behind.
const flushTimeout = 10 * time.Second

// flush waits until everything applied is on disk.
func (index *Index) flush() error {
	if index.dir == "" {
		return nil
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

// snapshot is the index as it is now, to be closed after use.
func (index *Index) snapshot() (*scorch.IndexSnapshot, error) {
	inner, err := index.idx.Advanced()
	if err != nil {
		return nil, err
	}
	reader, err := inner.Reader()
	if err != nil {
		return nil, err
	}
	return reader.(*scorch.IndexSnapshot), nil // as create makes them
}

// run does one request of Bleve.
func (index *Index) run(ctx context.Context, req *bleve.SearchRequest) (res *bleve.SearchResult, err error) {
	index.mu.RLock()
	defer index.mu.RUnlock()
	err = catchCorruption(func() error {
		res, err = index.idx.SearchInContext(ctx, req)
		return err
	})
	return res, err
}

// decodeRecord reads the stored record of a document.
func decodeRecord(fields map[string]any, v any) error {
	s, ok := fields[fieldRec].(string)
	if !ok {
		return fmt.Errorf("%w: document without record", ErrRebuild)
	}
	if err := json.Unmarshal([]byte(s), v); err != nil {
		return fmt.Errorf("%w: %w", ErrRebuild, err)
	}
	return nil
}
