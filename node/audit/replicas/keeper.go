// Package replicas stores verified replicas of other machines' journals, and detects machines that stop reporting.
//
// Each copy lives in <dir>/<author>/<first entry>/<journal number>/, in the format of package journal. The file
// "checkpoint" holds the author's latest signed checkpoint, and "author" the proof of its keys. An author has several
// copies if its machine started a new journal after a restore, or pruned entries before they were copied. In the latter
// case, copying resumes after the gap in a new directory. Copied entries are never rewritten, whatever the author signs
// later.
package replicas

import (
	"cmp"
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

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/journal"
)

// Config sets the location and retention of journal copies.
type Config struct {
	Dir string
	// Limits bounds the age and the combined size of the journal replicas from each source machine.
	journal.Limits
	// Silent is how long a machine may go without contact before it is reported as silent. Default five minutes;
	// machines send a heartbeat every minute.
	Silent time.Duration
	// Now is the clock. Default time.Now.
	Now func() time.Time
	// Certain returns a lower bound on the true time, used to expire entries. Default Now.
	Certain func() time.Time
	Log     *slog.Logger
}

const (
	defaultSilenceTimeout = 5 * time.Minute
	// maxCopies is the maximum number of journal replicas that are stored for one source machine.
	maxCopies = 32
	// saveInterval is how often a copy's latest checkpoint is saved to disk.
	saveInterval   = 10 * time.Second
	checkpointFile = "checkpoint"
	defaultSize    = 1_000_000_000
)

// Ways in which a machine's journal can conflict with its copy.
const (
	Changed = "changed" // the journal's entries differ from the copied ones
	Shorter = "shorter" // the journal has fewer entries than the copy
)

// Keeper stores copies of other machines' journals. It is safe for concurrent use.
type Keeper struct {
	cfg Config

	mu      sync.Mutex
	authors map[ledger.AuthorID]*author
	closed  bool
	grown   chan struct{} // closed when entries arrive; nil if nobody is waiting
}

// author holds one machine's journal copies. mu serializes their updates.
type author struct {
	mu     sync.Mutex
	copies []*storedCopy // replicas of this author's journals, least recently updated first

	status Status // replication status of the machine's journal; guarded by Keeper.mu
}

// storedCopy is a journal copy with its latest signed checkpoint.
type storedCopy struct {
	*journal.Copy
	first   uint64
	signed  []byte         // the latest signed checkpoint received from the source machine
	savedAt time.Time      // when the checkpoint was last saved
	unsaved bool           // whether signed is newer than the file
	keys    *ledger.Proved // see Signed.Keys
}

// Open returns a Keeper with the copies found in cfg.Dir.
func Open(cfg Config) (*Keeper, error) {
	if cfg.Silent <= 0 {
		cfg.Silent = defaultSilenceTimeout
	}
	if cfg.Size <= 0 {
		cfg.Size = defaultSize
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Certain == nil {
		cfg.Certain = cfg.Now
	}
	k := &Keeper{cfg: cfg, authors: map[ledger.AuthorID]*author{}}
	dirs, err := os.ReadDir(cfg.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("opening the copies of journals: %w", err)
	}
	for _, d := range dirs {
		id, err := ledger.ParseAuthorID(d.Name())
		if err != nil {
			continue
		}
		a := &author{status: Status{Author: id, Heard: cfg.Now()}} // start the silence timeout now
		if err := k.load(a); err != nil {
			return nil, errors.Join(fmt.Errorf("opening the copies of the journals of %s: %w", id, err), k.Close())
		}
		if len(a.copies) > 0 {
			k.authors[id] = a
			a.status.Journal, a.status.Entries = a.last().Number(), a.last().Size()
		}
	}
	return k, nil
}

func (k *Keeper) load(a *author) error {
	dir := filepath.Join(k.cfg.Dir, string(a.status.Author))
	firsts, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, d := range firsts {
		first, err := strconv.ParseUint(d.Name(), 10, 63)
		if err != nil {
			continue
		}
		numbers, err := journal.ListCopies(filepath.Join(dir, d.Name()))
		if err != nil {
			return err
		}
		for _, number := range numbers {
			p, err := k.openCopy(a.status.Author, first, number)
			if err != nil {
				return err
			}
			if info, err := os.Stat(filepath.Join(p.Dir(), checkpointFile)); err == nil {
				p.savedAt = info.ModTime()
			}
			a.copies = append(a.copies, p)
		}
	}
	slices.SortStableFunc(a.copies, func(a, b *storedCopy) int { return cmp.Or(a.savedAt.Compare(b.savedAt), cmp.Compare(a.first, b.first)) })
	return nil
}

func (k *Keeper) openCopy(id ledger.AuthorID, first, number uint64) (*storedCopy, error) {
	c, err := journal.OpenCopy(filepath.Join(k.cfg.Dir, string(id), strconv.FormatUint(first, 10)), number, k.cfg.Limits, k.cfg.Certain, k.cfg.Log)
	if err != nil {
		return nil, err
	}
	return &storedCopy{Copy: c, first: first}, nil
}

func (a *author) last() *storedCopy { return a.copies[len(a.copies)-1] }

// find returns the most recently updated replica of a's journal whose ID is number, or nil.
func (a *author) find(number uint64) *storedCopy {
	for _, p := range slices.Backward(a.copies) {
		if p.Number() == number {
			return p
		}
	}
	return nil
}

// Signed is a parsed journal checkpoint. The caller must have verified the author's signature.
type Signed struct {
	Author     ledger.AuthorID
	Journal    uint64 // random number that identifies the journal
	Size       uint64
	Root       tlog.Hash
	Checkpoint []byte
	Keys       *ledger.Proved // optional: the proof of entry 0 of the author's log that verified Checkpoint
}

// Add durably appends the entries in more to the local replica of another machine's journal. They must end at the
// checkpoint s. A call without entries is a heartbeat. have is the replica's resulting number of entries. If the
// journal conflicts with the replica, wrong is Changed or Shorter and nothing is stored.
func (k *Keeper) Add(s Signed, more journal.Part) (have uint64, wrong string, err error) {
	a, err := k.author(s.Author)
	if err != nil {
		return 0, "", err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	p, missed := a.find(s.Journal), uint64(0)
	if p != nil && len(more.Entries) > 0 && more.First > p.Size() {
		p, missed = nil, more.First-p.Size()
	}
	if p == nil && len(more.Entries) > 0 {
		if p, err = k.openCopy(s.Author, more.First, s.Journal); err != nil {
			return 0, "", err
		}
	}
	if p != nil {
		wrong, err = p.merge(s, more)
		have = p.Size()
	}
	if err != nil {
		return have, "", err
	}
	k.recordContact(a, s.Journal, have, wrong, missed)
	switch {
	case p == nil:
		return 0, "", nil
	case wrong != "" && !slices.Contains(a.copies, p):
		return 0, wrong, p.Close()
	case wrong != "":
		return have, wrong, nil
	}
	a.copies = append(slices.DeleteFunc(a.copies, func(other *storedCopy) bool { return other == p }), p)
	if len(more.Entries) > 0 {
		defer k.wake()
	}
	if s.Size == have {
		p.setCheckpoint(s, k.cfg.Now(), k.cfg.Log)
	}
	return have, "", k.evictOldest(a)
}

// merge checks the signed checkpoint s against this copy of a journal, and appends the new entries in more. wrong is
// Changed if the source journal's entries differ from the copy, Shorter if it has fewer entries than the copy, and
// otherwise empty.
func (p *storedCopy) merge(s Signed, more journal.Part) (wrong string, err error) {
	if len(more.Entries) == 0 {
		if s.Size > p.Size() {
			return "", nil // the missing entries arrive later
		}
		root, err := p.Root(s.Size)
		switch {
		case errors.Is(err, journal.ErrGone):
			return Shorter, nil // it ends before the copy's oldest retained entry
		case err != nil:
			return "", err
		case root != s.Root:
			return Changed, nil
		case s.Size < p.Size():
			return Shorter, nil
		}
		return "", nil
	}
	if more.First+uint64(len(more.Entries)) != s.Size {
		return "", fmt.Errorf("%w: the checkpoint is of %d entries", journal.ErrOther, s.Size)
	}
	err = p.Copy.Add(more, s.Root)
	if errors.Is(err, journal.ErrOther) {
		return Changed, nil
	}
	return "", err
}

// setCheckpoint records the latest checkpoint, as proof of what the author signed, and saves it at most once per
// saveInterval.
func (p *storedCopy) setCheckpoint(s Signed, now time.Time, log *slog.Logger) {
	p.signed, p.keys, p.unsaved = s.Checkpoint, s.Keys, true
	if now.Sub(p.savedAt).Abs() < saveInterval {
		return
	}
	p.savedAt = now
	if err := p.write(); err != nil {
		log.Warn("cannot save the checkpoint of a copied journal", "err", err)
	}
}

func (p *storedCopy) write() error {
	if p.signed == nil {
		return nil
	}
	file := filepath.Join(p.Dir(), checkpointFile)
	if err := durable.Write(file, p.signed, 0o600); err != nil {
		return err
	}
	p.unsaved = false
	err := os.Chtimes(file, p.savedAt, p.savedAt) // the mtime records when the copy was last known to be complete
	if err != nil || p.keys == nil {
		return err
	}
	return p.SaveAuthor(p.keys)
}

// evictOldest deletes a's oldest copies while they exceed the size or count limit. It always keeps one.
func (k *Keeper) evictOldest(a *author) error {
	total := int64(0)
	for _, p := range a.copies {
		total += p.Bytes()
	}
	for len(a.copies) > 1 && (total > k.cfg.Size || len(a.copies) > maxCopies) {
		old := a.copies[0]
		total -= old.Bytes()
		if err := errors.Join(old.Close(), os.RemoveAll(old.Dir())); err != nil {
			return fmt.Errorf("removing an old copy: %w", err)
		}
		a.copies = a.copies[1:]
	}
	return nil
}

// author returns the state for id, creating it if needed.
func (k *Keeper) author(id ledger.AuthorID) (*author, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closed {
		return nil, journal.ErrClosed
	}
	a, ok := k.authors[id]
	if !ok {
		a = &author{status: Status{Author: id}}
		k.authors[id] = a
	}
	return a, nil
}

// Close closes the copies. It is no error to close twice.
func (k *Keeper) Close() error {
	k.mu.Lock()
	k.closed = true
	all := k.authors
	k.authors = nil
	k.mu.Unlock()
	var errs []error
	for _, a := range all {
		a.mu.Lock()
		for _, p := range a.copies {
			errs = append(errs, p.write(), p.Close())
		}
		a.mu.Unlock()
	}
	return errors.Join(errs...)
}
