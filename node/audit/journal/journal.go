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

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Config configures a Journal.
type Config struct {
	// Dir holds one subdirectory per journal. It is created with the first entry.
	Dir string
	// Origin is the name that the author's main log has in signed checkpoints. The journal's name is derived from it.
	Origin string
	// MaySign is called before each write. It returns an error if the author requires more than one signature.
	MaySign func() error
	// Signer returns the author's current signing key.
	Signer func() (ledger.Key, error)
	// Notes is the database bucket that records this node's current journal. Backups include it, unlike the journal
	// itself.
	Notes kv.Bucket
	// Restored is when the data directory was restored from a backup, or zero if it is not marked as restored. A
	// journal from before the restore is stale, so a new one is started.
	Restored time.Time
	Limits
	// Now is the clock. Default time.Now.
	Now func() time.Time
	// Certain returns a lower bound on the true time. It is used to expire entries, so that a clock that jumps ahead
	// deletes nothing. Default Now.
	Certain func() time.Time
	Log     *slog.Logger
}

// Limits sets a journal's retention. Each pruning is itself recorded as an entry.
type Limits struct {
	// Keep is how long entries are kept. Default 400 days.
	Keep time.Duration
	// Size is the maximum total size of the entries in bytes. Default 1 GB, at least 1 MiB.
	Size int64
}

const (
	defaultRetention = 400 * 24 * time.Hour
	defaultSize      = 1_000_000_000
	minSize          = 1 << 20
	// maxSegment and segmentAge are the size in bytes and the time span after which a new segment file starts.
	maxSegment = 16 << 20
	segmentAge = 30 * 24 * time.Hour
)

// Journal is a tamper-evident log of this machine's container and image events. It is safe for concurrent use, and
// creates no files until the first write.
type Journal struct {
	stampMu sync.Mutex // serializes adding timestamps

	cfg Config

	writer chan struct{} // write lock, acquired by sending
	file   *os.File      // the last segment's file, or nil; guarded by writer
	dirty  bool          // a failed write may have left trailing bytes; guarded by writer

	queueMu sync.Mutex
	queue   []*batch

	mu           sync.RWMutex
	number       uint64 // the journal's random ID; 0 until the journal is created
	segments     []segment
	removed      removal
	prunedHashes map[treePos]tlog.Hash
	grown        chan struct{}
	// ciphers decrypts the entries of an encrypted replica, which has a separate key for each day.
	ciphers ciphers
	// locks holds an encrypted replica's daily keys, themselves encrypted. Changing it requires the write lock.
	locks  map[api.JournalDay][]byte
	gaps   int64 // number of entries appended since Open that report missed events
	closed bool  // Close was called; guarded by writer

	subtrees     *subtreeCache
	names        renameIndex
	images       imageIndex
	predecessors predecessorState // this node's earlier journals; guarded by mu
	cosigned     cosignState      // witness cosignatures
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

// selectJournal returns the ID number of the journal to open in dir, or 0 if that journal does not exist. noted is the
// number saved in the database. If noted is 0, the most recently modified journal is chosen.
func selectJournal(dir string, noted uint64) (uint64, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	var last uint64
	var at time.Time
	for _, e := range entries {
		n, err := ParseNumber(e.Name())
		if err != nil || e.Type().IsRegular() { // the directory may be a link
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

// ParseNumber parses a journal number: a positive decimal without leading zeros.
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

// load reads the journal's segments, and truncates any partial write left by a crash.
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
			if err := removeSegment(dir, first); err != nil { // finish an interrupted prune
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
	s := scan(first, b, j.cosigned.size()) // cosigned entries are known to have been synced
	if s.end == int64(len(b)) {
		return s, nil
	}
	j.cfg.Log.Info("truncating an incomplete write in the journal", "file", name, "bytes", int64(len(b))-s.end)
	if err := os.WriteFile(name+".torn", b[s.end:], 0o600); err != nil { // kept for diagnosis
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

// view returns a read-only snapshot of the journal.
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

// Size returns the number of entries ever appended, including pruned ones.
func (j *Journal) Size() uint64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.size()
}

// Number returns the journal's random ID, which is the last part of its name in checkpoints, or 0 if it has no entries
// yet. A restored node starts a new journal, whose entries are numbered from 0 again.
func (j *Journal) Number() uint64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.number
}

// Gaps returns how many entries appended since Open report that events were missed.
func (j *Journal) Gaps() int64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.gaps
}

// Grown returns a channel that is closed at the next append.
func (j *Journal) Grown() <-chan struct{} {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.grown
}

// Close waits for any write in progress and closes the journal. It is safe to call twice.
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

// selfEvent returns an event about the journal itself, such as a pruning. id is the number of the first remaining
// entry for a pruning, and otherwise the ID of the earlier journal that the event concerns. why is an explanation for
// users.
func (j *Journal) selfEvent(action string, id uint64, why string) runs.Event {
	return runs.Event{At: j.cfg.Now().UTC(), Kind: runs.Watch, Action: action, ID: strconv.FormatUint(id, 10), Why: why}
}
