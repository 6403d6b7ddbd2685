// Package copies keeps verified copies of the journals of other machines, and notices when one
// falls silent.
//
// <dir>/<author>/<first entry>/<number of the journal>/ is one, in the files of package journal,
// with the newest checkpoint that its author signed in the file checkpoint. An author has several
// where its machine was restored from a backup, and began another journal, or where entries made
// room there before they were copied: then the copy goes on behind them, in a directory of its
// own. What is there is never changed, whatever the author says later.
package copies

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
	"github.com/dockchains/dockchain/node/journal"
)

// Config says where copies are, and how much of them is kept.
type Config struct {
	Dir string
	// Limits are those of the journals of one author together.
	journal.Limits
	// Silent is how long nothing may be heard of a machine before that is told. Default five
	// minutes: machines tell every minute that they are there.
	Silent time.Duration
	// Now is the clock. Default time.Now.
	Now func() time.Time
	// Certain is a time that has come for certain, by which entries are old. Default Now.
	Certain func() time.Time
	Log     *slog.Logger
}

const (
	defaultSilenceTimeout = 5 * time.Minute
	// maxCopies bounds the copies of one author.
	maxCopies = 32
	// saveInterval is how often the newest checkpoint is written down.
	saveInterval   = 10 * time.Second
	checkpointFile = "checkpoint"
	defaultSize    = 1_000_000_000
)

// What can be wrong with a journal that is to be copied.
const (
	Changed = "changed" // its entries are others than those that were copied
	Shorter = "shorter" // it has fewer entries than were copied
)

// Keeper keeps the copies. Its methods may be called concurrently.
type Keeper struct {
	cfg Config

	mu      sync.Mutex
	authors map[ledger.AuthorID]*author
	closed  bool
	grown   chan struct{} // nil: nobody waits
}

// author is a machine. Its copies are taken in one after another.
type author struct {
	mu     sync.Mutex
	copies []*storedCopy // by the time of their checkpoints

	status Status // under mu of the keeper, as silent is
}

// storedCopy is one copy.
type storedCopy struct {
	*journal.Copy
	first   uint64
	signed  []byte    // the newest checkpoint
	savedAt time.Time // when it was written down
}

// Open opens the copies that there are.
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
		a := &author{status: Status{Author: id, Heard: cfg.Now()}} // it has time to be heard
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

// find gives the copy that goes on with a journal, which is the last one of it.
func (a *author) find(number uint64) *storedCopy {
	for _, p := range slices.Backward(a.copies) {
		if p.Number() == number {
			return p
		}
	}
	return nil
}

// Signed is what an author says of its journal. Whoever calls has checked the signature.
type Signed struct {
	Author     ledger.AuthorID
	Journal    uint64 // its number
	Size       uint64
	Root       tlog.Hash
	Checkpoint []byte
}

// Add takes entries of a journal in, up to those that a checkpoint is of, and tells how many are
// here. They are on the disk then. Without entries it is a sign of life. Where wrong is not empty,
// nothing was taken: it is one of the constants.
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
		p.setCheckpoint(s.Checkpoint, k.cfg.Now(), k.cfg.Log)
	}
	return have, "", k.evictOldest(a)
}

// merge compares what an author signed with what is here, and adds what is new.
func (p *storedCopy) merge(s Signed, more journal.Part) (wrong string, err error) {
	if len(more.Entries) == 0 {
		if s.Size > p.Size() {
			return "", nil // entries will come
		}
		root, err := p.Root(s.Size)
		switch {
		case errors.Is(err, journal.ErrGone):
			return Shorter, nil // so short that nothing of it is left here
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

// setCheckpoint keeps the newest checkpoint, and writes it down now and then: it proves what the author
// signed.
func (p *storedCopy) setCheckpoint(signed []byte, now time.Time, log *slog.Logger) {
	p.signed = signed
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
	return os.Chtimes(file, p.savedAt, p.savedAt) // until when the copy is whole, also if its machine has long been silent
}

// evictOldest removes the oldest copies of an author that has too much.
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

// author gives what is here of one, who may be new.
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
