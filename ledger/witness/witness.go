package witness

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/note"
)

// Config configures a Witness.
type Config struct {
	Name  string           // the witness's name in its signatures: a URL without the scheme
	Key   ledger.Key       // cosigning key; must not be used for anything else
	Logs  Logs             // selects and authenticates the logs to cosign
	Store Store            // records the cosigned checkpoints
	Now   func() time.Time // returns the current time; nil means time.Now

	// Reached, if not nil, returns the latest time that has certainly come. An earlier cosignature raises the time of
	// later ones only this far, so that a clock that was once ahead does not spoil them.
	Reached func() time.Time

	// Fork, if not nil, is called with two checkpoints of one log that have the same size but different roots, before
	// the request is refused.
	Fork func(origin string, ours, theirs []byte)

	// GivenUp, if not nil, reports whether the cosigned checkpoint r is on a branch of a forked log that the author
	// has abandoned by rotating keys. The witness then forgets r and treats the log as empty.
	GivenUp func(ctx context.Context, origin string, r Record) bool
}

// Witness cosigns checkpoints that are consistent with those it cosigned before. It is safe for concurrent use.
type Witness struct {
	cfg Config
	key note.Key
}

// New returns a witness.
func New(cfg Config) (*Witness, error) {
	if !note.IsName(cfg.Name) {
		return nil, fmt.Errorf("making witness: %w: a name has no spaces and no plus", note.ErrBadKey)
	}
	if err := cfg.Key.Public().Check(); err != nil {
		return nil, fmt.Errorf("making witness: %w", err)
	}
	if cfg.Logs == nil || cfg.Store == nil {
		return nil, errors.New("making witness: it needs logs and a store")
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Witness{cfg: cfg, key: note.Key{Name: cfg.Name, Alg: note.CosignatureV1, Public: cfg.Key.Public()}}, nil
}

// Key returns the verifier key for the witness's cosignatures.
func (w *Witness) Key() note.Key { return w.key }

// maxRaces limits how often a request is retried after losing a compare-and-swap.
const maxRaces = 32

// AddCheckpoint verifies a request, durably records its checkpoint, and returns the cosignature. It returns a
// *SizeError if r.Old is not the size last cosigned. See the package comment for other failures.
func (w *Witness) AddCheckpoint(ctx context.Context, r Request) (note.Sig, error) {
	n, c, err := readCheckpoint(r.Checkpoint)
	if err != nil {
		return note.Sig{}, err
	}
	if isJournalsQuery(c.Origin) {
		return note.Sig{}, ErrUnknownLog // a query must never be recorded or cosigned
	}
	if err := w.cfg.Logs.Verify(ctx, c, n); err != nil {
		return note.Sig{}, fmt.Errorf("verifying checkpoint: %w", err)
	}
	if r.Old > c.Size {
		return note.Sig{}, errOldTooLarge
	}
	for range maxRaces {
		at, err := w.record(ctx, r, c)
		if errors.Is(err, ErrConflict) {
			continue
		}
		if err != nil {
			return note.Sig{}, err
		}
		return note.Cosign(w.key, n.Text, at, w.cfg.Key.Sign)
	}
	return note.Sig{}, errTooManyRaces
}

// record checks that c is consistent with the checkpoint last cosigned for its log, and durably stores it in that
// one's place. It returns the Unix time to put into the cosignature.
func (w *Witness) record(ctx context.Context, r Request, c ledger.Checkpoint) (int64, error) {
	old, err := w.cfg.Store.Record(ctx, c.Origin)
	if err != nil {
		return 0, fmt.Errorf("reading record of %s: %w", c.Origin, err)
	}
	if err := w.compare(old, r, c); err != nil {
		if old.isZero() || w.cfg.GivenUp == nil || !w.cfg.GivenUp(ctx, c.Origin, old) {
			w.reportFork(err, old, r, c)
			return 0, err
		}
		if err := w.compare(Record{}, r, c); err != nil {
			return 0, err
		}
	}
	next := Record{Size: c.Size, Root: c.Root, Time: w.timeAfter(old), Checkpoint: r.Checkpoint}
	if old.Size == next.Size && old.Root == next.Root && !old.isZero() {
		next.Checkpoint = old.Checkpoint // keep the note first seen for this tree
	}
	if next.same(old) {
		return next.Time, nil
	}
	if err := w.cfg.Store.Swap(ctx, c.Origin, old, next); err != nil {
		return 0, fmt.Errorf("recording checkpoint of %s: %w", c.Origin, err)
	}
	return next.Time, nil
}

// timeAfter returns the Unix time for the cosignature that follows old. It is never before the clock's time, because
// readers take it to mean "not later than".
func (w *Witness) timeAfter(old Record) int64 {
	now, floor := w.cfg.Now().Unix(), old.Time
	if w.cfg.Reached != nil {
		floor = min(floor, w.cfg.Reached().Unix())
	}
	return max(now, floor, 0)
}

// compare checks that c, the checkpoint in the request r, is consistent with old, the one that this witness last
// cosigned for the same log.
func (w *Witness) compare(old Record, r Request, c ledger.Checkpoint) error {
	if r.Old != old.Size {
		return &SizeError{Size: old.Size}
	}
	if r.Old == c.Size {
		return w.compareSame(old, r, c)
	}
	if r.Old == 0 {
		if len(r.Proof) > 0 {
			return errProofFromEmpty
		}
		return nil
	}
	if err := ledger.CheckConsistency(r.Proof, ledger.Checkpoint{Size: old.Size, Root: old.Root}, c); err != nil {
		return fmt.Errorf("%w: %w", ErrInconsistent, err)
	}
	return nil
}

// compareSame handles a request r whose checkpoint c has the same size as old, the one last cosigned for the log. It
// checks that their Merkle roots are equal and that r has no consistency proof.
func (w *Witness) compareSame(old Record, r Request, c ledger.Checkpoint) error {
	root := old.Root
	if old.Size == 0 {
		root = emptyRoot()
	}
	if c.Root != root {
		return &SizeError{Size: old.Size, Fork: true}
	}
	if len(r.Proof) > 0 {
		return fmt.Errorf("%w: a proof between equal trees has no lines", ErrInconsistent)
	}
	return nil
}

func (w *Witness) reportFork(err error, old Record, r Request, c ledger.Checkpoint) {
	if errors.Is(err, ErrFork) && w.cfg.Fork != nil && len(old.Checkpoint) > 0 {
		w.cfg.Fork(c.Origin, old.Checkpoint, r.Checkpoint)
	}
}

// emptyRoot is the root of a log without entries (RFC 6962, section 2.1).
func emptyRoot() tlog.Hash {
	root, _ := tlog.TreeHash(0, nil)
	return root
}
