package authorlog

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
)

// Journal is that of this node, which the witnesses of its author's log cosign too.
type Journal interface {
	Size() uint64
	Grown() <-chan struct{}
	// Head signs the newest checkpoint, and says how many entries it is of; a moment later
	// it is the same one, though the journal grew.
	Head() (signed []byte, size uint64, err error)
	ProveGrowth(ctx context.Context, older, newer uint64) ([]tlog.Hash, error)
	// Note keeps a cosignature on a checkpoint.
	Note(key note.Key, checkpoint []byte, sig note.Sig) error

	// Before is the journal that went before, and how many entries of it were cosigned as far
	// as is known; 0: there was none, or the witness has been asked.
	Before(key note.Key) (number, cosigned uint64)
	// Question is a checkpoint by which a witness tells how much it cosigned of that one.
	Question(number uint64) ([]byte, error)
	// NoteBefore keeps what it said.
	NoteBefore(ctx context.Context, key note.Key, cosigned uint64) error

	JournalQuerySigner
	// NoteKnown keeps which of the journals that a witness cosigned are missing here, and says how
	// many of these are news.
	NoteKnown(ctx context.Context, known []witness.KnownJournal) (int, error)
}

// JournalQuerySigner signs the question which journals of its author a witness has cosigned.
type JournalQuerySigner interface {
	AskJournals(to note.Key) ([]byte, error)
}

const (
	// journalBatchDelay is how long what happens is put together before witnesses are asked.
	journalBatchDelay = 200 * time.Millisecond
	// journalHeartbeatInterval is when they are asked though nothing happened: a journal that falls silent
	// is one that somebody stopped.
	journalHeartbeatInterval = 10 * time.Minute
	// journalMaxBackoff bounds the pauses between questions to one that does not cosign.
	journalMaxBackoff = time.Minute
)

// RunJournalCosigning has a journal cosigned, until ctx ends. Each witness is asked by itself: one that
// is slow or away holds up none.
func (witnesses *Witnesses) RunJournalCosigning(ctx context.Context, j Journal) {
	var wg sync.WaitGroup
	for _, c := range witnesses.Set.Clients {
		wg.Go(func() {
			(&journalWitness{witnesses: witnesses, journal: j, client: c, log: witnesses.log.With("witness", c.Key().Name)}).run(ctx)
		})
	}
	wg.Wait()
}

// journalWitness is one that is asked about the journal.
type journalWitness struct {
	witnesses *Witnesses
	journal   Journal
	client    *witness.Client
	log       *slog.Logger
	cosigned  uint64 // entries that it cosigned
	failures  int    // in vain, since it did last
	warned    bool   // the user, of this trouble
	listed    bool   // it was asked which journals it knows
}

func (w *journalWitness) run(ctx context.Context) {
	for ctx.Err() == nil {
		grown, here := w.journal.Grown(), w.witnesses.connected.next()
		if w.journal.Size() == 0 {
			w.wait(ctx, grown, journalHeartbeatInterval)
			continue
		}
		switch err := w.requestCosignature(ctx); {
		case ctx.Err() != nil:
			return
		case err != nil:
			w.reportFailure(err)
			w.wait(ctx, here, min(cosignBackoff(w.failures), journalMaxBackoff))
			w.failures++
			continue
		case w.warned:
			w.log.Info("the witness cosigns the journal again")
		}
		w.failures, w.warned = 0, false
		if w.journal.Size() == w.cosigned {
			w.wait(ctx, grown, journalHeartbeatInterval)
		}
		w.wait(ctx, nil, journalBatchDelay)
	}
}

// connectedWitnesses are witnesses that connect, for all who wait for one.
type connectedWitnesses struct {
	mu sync.Mutex
	c  chan struct{}
}

// next is closed when one has connected since the call.
func (w *connectedWitnesses) next() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.c == nil {
		w.c = make(chan struct{})
	}
	return w.c
}

func (w *connectedWitnesses) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.c != nil {
		close(w.c)
		w.c = nil
	}
}

// wait waits for a time, or for what may come before.
func (w *journalWitness) wait(ctx context.Context, before <-chan struct{}, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-before:
	case <-w.witnesses.Set.after(d):
	}
}

// requestCosignature has the newest checkpoint cosigned.
func (w *journalWitness) requestCosignature(ctx context.Context) error {
	if w.witnesses.deps.Me.Restored.Unsure() {
		return errNotYet // its keys may have been changed
	}
	ctx, cancel := context.WithTimeout(ctx, cosignTimeout)
	defer cancel()
	if err := w.queryLostJournal(ctx); err != nil {
		return err
	}
	signed, size, err := w.journal.Head()
	if err != nil {
		return err
	}
	sig, err := w.client.Cosign(ctx, signed, w.journal.ProveGrowth)
	if err != nil {
		return err
	}
	w.cosigned = size
	at, _ := note.Time(sig)
	w.witnesses.deps.Clock.Observe(time.Unix(at, 0))
	if err := w.journal.Note(w.client.Key(), signed, sig); err != nil || w.listed {
		return err
	}
	w.listed = true
	return w.queryKnown(ctx)
}

// queryKnown looks for journals that somebody deleted here with all that told of them.
func (w *journalWitness) queryKnown(ctx context.Context) error {
	known, err := queryKnownJournals(ctx, w.journal, w.client)
	if err != nil {
		w.log.Debug("the witness does not tell which journals it knows", "err", err)
		return nil // as one of an older release; verify asks again
	}
	lost, err := w.journal.NoteKnown(ctx, known)
	if lost > 0 {
		w.log.Warn("a witness has cosigned journals of this author that are missing here: dockchain journal verify lists them", "journals", lost)
	}
	return err
}

var errNotYet = errors.New("it is not known yet whether the keys of this author are the newest")

// queryLostJournal asks how much was cosigned of a journal that is lost.
func (w *journalWitness) queryLostJournal(ctx context.Context) error {
	number, _ := w.journal.Before(w.client.Key())
	if number == 0 {
		return nil
	}
	question, err := w.journal.Question(number)
	if err != nil {
		return err
	}
	size, err := w.client.Seen(ctx, question)
	if errors.Is(err, witness.ErrUnknownLog) {
		return nil // it may know the new one all the same
	}
	if err != nil {
		return err
	}
	return w.journal.NoteBefore(ctx, w.client.Key(), size)
}

// reportFailure tells the user, once.
func (w *journalWitness) reportFailure(err error) {
	w.log.Debug("the journal is not cosigned", "err", err)
	if w.warned {
		return
	}
	switch {
	case isContradiction(err):
		w.log.Warn("a witness has seen another journal than the one here: dockchain journal verify explains it", "err", err)
	case w.failures < cosignWarnAfter:
		return
	case errors.Is(err, witness.ErrUnknownLog):
		w.log.Info("a witness does not cosign the journal: it runs an older release, or does not know this author; asking it again")
	default:
		w.log.Warn("a witness does not cosign the journal; asking it again", "err", err)
	}
	w.warned = true
}

// isContradiction tells that a witness saw something else than is here.
func isContradiction(err error) bool {
	return errors.Is(err, witness.ErrAhead) || errors.Is(err, witness.ErrFork) || errors.Is(err, witness.ErrInconsistent)
}
