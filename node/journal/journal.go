package journal

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Config is what a journal is made of.
type Config struct {
	// Dir has a directory for each journal; it is made with the first entry.
	Dir string
	// Origin is that of the author's log.
	Origin string
	// MaySign is ErrSeveralKeys where one key does not speak for the author.
	MaySign func() error
	// Signer gives the key that signs for the author now.
	Signer func() (ledger.Key, error)
	// Notes remember which journal is this node's, where backups have it.
	Notes kv.Bucket
	// Restored is when the data directory was restored from a backup, while it is marked so:
	// what is here of a journal is an old copy, and another one begins. Zero: it was not.
	Restored time.Time
	Limits
	// Now is the clock. Default time.Now.
	Now func() time.Time
	// Certain is a time that has come for certain, by which entries are old: a clock that jumped
	// ahead removes none. Default Now.
	Certain func() time.Time
	Log     *slog.Logger
}

// Limits say how much is kept. What goes leaves an entry.
type Limits struct {
	// Keep is how long entries are kept. Default 400 days.
	Keep time.Duration
	// Size is how many bytes of them are kept. Default 1 GB, at least 1 MiB.
	Size int64
}

const (
	defaultRetention = 400 * 24 * time.Hour
	defaultSize      = 1_000_000_000
	minSize          = 1 << 20
	// maxSegment is after how many bytes a new file begins, and segmentAge after how long.
	maxSegment = 16 << 20
	segmentAge = 30 * 24 * time.Hour
)

// Journal is open from Open to Close. Its methods may be called concurrently. Until there is
// something to write it has no files.
type Journal struct {
	stampMu sync.Mutex // held while a stamp is added

	cfg Config

	writer chan struct{} // held by whoever writes
	file   *os.File      // under writer: of the last segment; nil: none is open
	dirty  bool          // under writer: after the last record something may lie that failed

	queueMu sync.Mutex
	queue   []*batch

	mu           sync.RWMutex
	number       uint64 // 0: it has not begun
	segments     []segment
	removed      removal
	prunedHashes map[treePos]tlog.Hash
	grown        chan struct{}
	ciphers      ciphers        // of a copy: the days that are open
	locks        map[Day][]byte // of a copy; only the writer changes them
	gaps         int64          // since it was opened
	closed       bool           // under writer

	subtrees     *subtreeCache
	names        renameIndex
	predecessors predecessorState // under mu
	cosigned     cosignState      // by witnesses
}

// Open opens the journal of a node.
func Open(cfg Config) (*Journal, error) {
	if cfg.Keep <= 0 {
		cfg.Keep = defaultRetention
	}
	if cfg.Size <= 0 {
		cfg.Size = defaultSize
	}
	cfg.Size = max(cfg.Size, minSize)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Certain == nil {
		cfg.Certain = cfg.Now
	}
	j := &Journal{cfg: cfg, writer: make(chan struct{}, 1), grown: make(chan struct{}), subtrees: newSubtreeCache()}
	note, err := readMarker(cfg.Notes)
	if err != nil {
		return nil, fmt.Errorf("opening the journal: %w", err)
	}
	if cfg.Restored.IsZero() || note.Restored.Equal(cfg.Restored) {
		if j.number, err = selectJournal(cfg.Dir, note.Number); err != nil {
			return nil, fmt.Errorf("opening the journal: %w", err)
		}
	}
	j.cosigned.byKey, j.predecessors.former = map[string]Cosigned{}, note.Former
	if j.number == 0 {
		j.setPredecessor(note)
	} else {
		j.loadCosigned()
		if err := j.load(); err != nil {
			return nil, fmt.Errorf("opening the journal: %w", err)
		}
	}
	return j, nil
}

// selectJournal gives the number of the journal in a directory: the one that was noted or, where none
// was, the last that was written to. 0: a new one is to begin.
func selectJournal(dir string, noted uint64) (uint64, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	var last uint64
	var at time.Time
	for _, e := range entries {
		n, err := ParseNumber(e.Name())
		if err != nil || !e.IsDir() {
			continue
		}
		if n == noted {
			return n, nil
		}
		if info, err := e.Info(); err == nil && info.ModTime().After(at) {
			last, at = n, info.ModTime()
		}
	}
	if noted != 0 {
		return 0, err
	}
	return last, err
}

// ParseNumber reads the number of a journal as its origin has it.
func ParseNumber(s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 10, 63)
	if err != nil || n == 0 || strconv.FormatUint(n, 10) != s {
		return 0, fmt.Errorf("%w: %q is not the number of a journal", errBadFile, s)
	}
	return n, nil
}

func newNumber() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // it never fails
	return max(1, binary.BigEndian.Uint64(b[:])>>1)
}

func (j *Journal) dir() string { return filepath.Join(j.cfg.Dir, strconv.FormatUint(j.number, 10)) }

// load reads what is on the disk, and cuts off what a crash left half written.
func (j *Journal) load() (err error) {
	dir := j.dir()
	if j.removed, err = readRemoval(dir); err != nil {
		return err
	}
	j.setPrunedHashes()
	firsts, err := listSegments(dir)
	if err != nil {
		return err
	}
	for i, first := range firsts {
		if first < j.removed.Before {
			if err := removeSegment(dir, first); err != nil { // it was being removed
				return err
			}
			continue
		}
		s := &segment{}
		if i < len(firsts)-1 {
			s, err = readSegment(dir, first)
		} else {
			s, err = j.loadLast(dir, first)
		}
		if err != nil {
			return fmt.Errorf("reading entries from %d on: %w", first, err)
		}
		j.segments = append(j.segments, *s)
	}
	return j.findPredecessor()
}

func (j *Journal) loadLast(dir string, first uint64) (*segment, error) {
	name := filepath.Join(dir, segmentName(first)+entriesExt)
	b, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	s := scan(first, b, j.cosigned.size()) // what witnesses saw was synced
	if s.end == int64(len(b)) {
		return s, nil
	}
	j.cfg.Log.Info("removing a part that was half written when the node ended", "file", name, "bytes", int64(len(b))-s.end)
	if err := os.WriteFile(name+".torn", b[s.end:], 0o600); err != nil { // for whoever wonders
		return nil, err
	}
	return s, os.Truncate(name, s.end)
}

func (j *Journal) setPrunedHashes() {
	j.prunedHashes = make(map[treePos]tlog.Hash, len(j.removed.Pieces))
	for _, p := range j.removed.Pieces {
		j.prunedHashes[p.treePos] = p.Hash
	}
}

// view is the journal as it is now.
func (j *Journal) view() *view {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return &view{
		dir:          j.dir(),
		segments:     slices.Clone(j.segments),
		removed:      j.removed.Before,
		prunedHashes: j.prunedHashes,
		size:         j.size(),
		subtrees:     j.subtrees,
		ciphers:      j.ciphers,
	}
}

func (j *Journal) size() uint64 {
	if len(j.segments) == 0 {
		return j.removed.Before
	}
	return j.segments[len(j.segments)-1].next()
}

// Size is the number after that of the last entry.
func (j *Journal) Size() uint64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.size()
}

// Number is the random one that its origin ends in; 0: it has no entries yet. A restored node
// has another journal, whose entries are counted from 0 again.
func (j *Journal) Number() uint64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.number
}

// Gaps is how many entries since it was opened say that something was not seen.
func (j *Journal) Gaps() int64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.gaps
}

// Grown is closed when the journal has grown since the call.
func (j *Journal) Grown() <-chan struct{} {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.grown
}

// Close ends it, once what is being written is written. It is no error to close twice.
func (j *Journal) Close() error {
	j.writer <- struct{}{}
	defer func() { <-j.writer }()
	j.closed = true
	err := j.saveCosigned()
	if j.file != nil {
		err = errors.Join(err, j.file.Close())
		j.file = nil
	}
	return err
}

// selfEvent is an event of the journal about itself.
func (j *Journal) selfEvent(action string, id uint64, why string) runs.Event {
	return runs.Event{At: j.cfg.Now().UTC(), Kind: runs.Watch, Action: action, ID: strconv.FormatUint(id, 10), Why: why}
}
