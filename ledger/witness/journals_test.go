package witness_test

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/evidence"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/ledger/witness/witnesstest"
)

// journalOf is one of an author, whose log has its first entry alone.
func journalOf(t *testing.T, size int64) (*foreignLog, *ledger.Ledger, ledger.AuthorID) {
	t.Helper()
	l := ledger.New(ledger.NewMem(), "test")
	first := ledger.Inception{Network: "test", Keys: []ledger.PublicKey{ledgertest.Key(1).Public()}, Threshold: 1, Next: []string{ledgertest.Key(2).Public().Fingerprint()}, NextThreshold: 1}
	author, err := l.Incept(t.Context(), first, ledgertest.Key(1))
	if err != nil {
		t.Fatal(err)
	}
	return newLog(t, witness.JournalOrigin(ledger.Origin("test", author), 7), "event", size), l, author
}

// A witness of an author's log also cosigns the author's journals, but only if the current keys signed them.
func TestJournalIsWitnessed(t *testing.T) {
	t.Parallel()
	j, l, author := journalOf(t, 5000)
	store := witnesstest.NewMem()
	w := newWitnessWith(t, witness.Config{Store: store, Logs: witness.BoundJournals(witness.Authors(l), store)})
	ask := func(j *foreignLog, old, size int64) error {
		_, err := w.AddCheckpoint(t.Context(), j.request(t, old, size))
		return err
	}
	if err := errors.Join(ask(j, 0, 100), ask(j, 100, 5000)); err != nil {
		t.Fatal(err)
	}
	if err := ask(j, 4000, 4000); !errors.Is(err, witness.ErrStale) {
		t.Errorf("cut back: %v", err)
	}
	next := ledger.KeySet{Keys: []ledger.PublicKey{ledgertest.Key(2).Public()}, Threshold: 1, Next: []string{ledgertest.Key(3).Public().Fingerprint()}, NextThreshold: 1}
	if _, err := l.Append(t.Context(), author, []ledger.Key{ledgertest.Key(2)}, &ledger.Rotate{KeySet: next}); err != nil {
		t.Fatal(err)
	}
	if err := ask(j, 5000, 5000); !errors.Is(err, witness.ErrUntrusted) {
		t.Errorf("signed by a key of before: %v", err)
	}
	j.key = ledgertest.Key(2)
	if err := ask(j, 5000, 5000); err != nil {
		t.Errorf("signed by the new key: %v", err)
	}
	for _, origin := range []string{
		"other/l/" + string(author) + "/journal/7", "test/l/" + string(author) + "/journal/07", "test/l/" + string(author) + "/journal/",
		"test/l/" + string(author) + "/journal/7/8", "test/l/" + string(author) + "/journal", "test/l/x/journal/7",
	} {
		if err := ask(&foreignLog{origin: origin, key: j.key, hashes: j.hashes, size: j.size}, 0, 10); !errors.Is(err, witness.ErrUnknownLog) {
			t.Errorf("%s: %v", origin, err)
		}
	}
}

// The number of journals per author is limited, and existing journals keep working at the limit.
func TestManyJournals(t *testing.T) {
	t.Parallel()
	j, l, author := journalOf(t, 2)
	store := witnesstest.NewMem()
	w := newWitnessWith(t, witness.Config{Store: store, Logs: witness.BoundJournals(witness.Authors(l), store)})
	taken := 0
	for n := range uint64(100) {
		j.origin = witness.JournalOrigin(ledger.Origin("test", author), n+1)
		if _, err := w.AddCheckpoint(t.Context(), j.request(t, 0, 1)); err == nil {
			taken++
		} else if !errors.Is(err, witness.ErrUnknownLog) {
			t.Fatal(err)
		}
	}
	j.origin = witness.JournalOrigin(ledger.Origin("test", author), 3)
	if _, err := w.AddCheckpoint(t.Context(), j.request(t, 1, 2)); err != nil || taken != 64 {
		t.Errorf("%d were taken, and the third goes on: %v", taken, err)
	}
}

// A journal's checkpoint is not mistaken for growth or a fork of the author's log.
func TestJournalIsNoFork(t *testing.T) {
	t.Parallel()
	j, l, author := journalOf(t, 10)
	known, err := l.Prove(t.Context(), author, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int64{1, 10} {
		signed := j.checkpoint(t, size)
		if _, err := known.VerifyOther(signed); err == nil {
			t.Errorf("of %d entries: taken for the log's", size)
		}
		if _, err := evidence.FromCheckpoint(t.Context(), l, author, signed); err == nil {
			t.Errorf("of %d entries: taken for a fork", size)
		}
	}
}

func FuzzParseJournal(f *testing.F) {
	f.Add("test/l/bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy/journal/7")
	f.Fuzz(func(t *testing.T, origin string) {
		author, number, ok := witness.ParseJournal(origin)
		if ok && (author == "" || number == 0) {
			t.Errorf("%q names %q and %d", origin, author, number)
		}
	})
}
