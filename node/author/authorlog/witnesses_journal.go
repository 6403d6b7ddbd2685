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

// Journal is this node's audit journal, which the policy's witnesses also cosign.
type Journal interface {
	Size() uint64
	Grown() <-chan struct{}
	// Head returns the newest signed checkpoint and its size. The result is cached briefly, so it may lag behind the
	// journal.
	Head() (signed []byte, size uint64, err error)
	ProveGrowth(ctx context.Context, older, newer uint64) ([]tlog.Hash, error)
	// Note stores a witness's cosignature on a checkpoint.
	Note(key note.Key, checkpoint []byte, sig note.Sig) error

	// Before describes the audit journal that this node lost before it started the current one: its sequence number,
	// and how many of its entries are known to be cosigned. number is 0 if none was lost, or if the witness with the
	// given key has already been asked about it.
	Before(key note.Key) (number, cosigned uint64)
	// Question returns a checkpoint to send to a witness, whose response reveals how many entries it has cosigned of
	// an audit journal. number is that journal's sequence number among this node's journals.
	Question(number uint64) ([]byte, error)
	// NoteBefore records how many entries a witness has cosigned of the audit journal that this node lost.
	NoteBefore(ctx context.Context, key note.Key, cosigned uint64) error

	JournalQuerySigner
	// NoteKnown takes the list of this node's audit journals that a witness has cosigned, and records those that are
	// missing locally. It returns how many of them are newly recorded.
	NoteKnown(ctx context.Context, known []witness.KnownJournal) (int, error)
}

// JournalQuerySigner signs a request that asks a witness which of this author's journals it has cosigned.
type JournalQuerySigner interface {
	AskJournals(to note.Key) ([]byte, error)
}

const (
	// journalBatchDelay is how long journal entries accumulate before witnesses are asked to cosign them.
	journalBatchDelay = 200 * time.Millisecond
	// journalHeartbeatInterval is how often witnesses cosign the audit journal even if it is unchanged. A longer gap
	// between cosignatures thus shows that journaling was stopped.
	journalHeartbeatInterval = 10 * time.Minute
	// journalMaxBackoff caps the delay between retries to a failing witness.
	journalMaxBackoff = time.Minute
)

// RunJournalCosigning keeps j cosigned until ctx is done. Each witness has its own goroutine, so a slow or offline one
// delays no other.
func (witnesses *Witnesses) RunJournalCosigning(ctx context.Context, j Journal) {
	var wg sync.WaitGroup
	for _, c := range witnesses.Set.Clients {
		wg.Go(func() {
			(&journalWitness{witnesses: witnesses, journal: j, client: c, log: witnesses.log.With("witness", c.Key().Name)}).run(ctx)
		})
	}
	wg.Wait()
}

// journalWitness keeps this node's audit journal cosigned by one witness.
type journalWitness struct {
	witnesses *Witnesses
	journal   Journal
	client    *witness.Client
	log       *slog.Logger
	cosigned  uint64 // journal size at the last cosignature
	failures  int    // consecutive failed attempts
	warned    bool   // the current failure has been logged
	listed    bool   // the witness has been asked which journals it has cosigned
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

// connectedWitnesses notifies all waiters when a witness connects.
type connectedWitnesses struct {
	mu sync.Mutex
	c  chan struct{}
}

// next returns a channel that is closed when the next witness connects.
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

// wait sleeps for d. It returns early if it receives from the channel before, or if ctx is done.
func (w *journalWitness) wait(ctx context.Context, before <-chan struct{}, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-before:
	case <-w.witnesses.Set.after(d):
	}
}

// requestCosignature asks the witness to cosign the journal's newest checkpoint, and stores the cosignature.
func (w *journalWitness) requestCosignature(ctx context.Context) error {
	if w.witnesses.deps.Me.Restored.Unsure() {
		return errRestoreUnconfirmed // the restored keys may be outdated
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

// queryKnown asks the witness which journals it has cosigned, to detect journals that were deleted locally without a
// trace.
func (w *journalWitness) queryKnown(ctx context.Context) error {
	known, err := queryKnownJournals(ctx, w.journal, w.client)
	if err != nil {
		w.log.Debug("cannot list the journals known to a witness", "err", err)
		return nil // journal verify asks again
	}
	lost, err := w.journal.NoteKnown(ctx, known)
	if lost > 0 {
		w.log.Warn("a witness has cosigned journals of this author that are missing here: dockchain journal verify lists them", "journals", lost)
	}
	return err
}

var errRestoreUnconfirmed = errors.New("it is not known yet whether the keys of this author are the newest")

// queryLostJournal applies if this node lost its audit journal and started a new one. It asks the witness how many
// entries of the lost journal it has cosigned.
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
		return nil // the witness may still accept the new journal
	}
	if err != nil {
		return err
	}
	return w.journal.NoteBefore(ctx, w.client.Key(), size)
}

// reportFailure logs a failed cosigning attempt. It warns at most once per series of failures.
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
		w.log.Info("a witness does not cosign the journal: it does not know this author; asking it again")
	default:
		w.log.Warn("a witness does not cosign the journal; asking it again", "err", err)
	}
	w.warned = true
}

// isContradiction reports whether err means that a witness has cosigned a longer or different history than the local
// one.
func isContradiction(err error) bool {
	return errors.Is(err, witness.ErrAhead) || errors.Is(err, witness.ErrFork) || errors.Is(err, witness.ErrInconsistent)
}
