package authorlog

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/ledger/witness/witnesstest"
	"github.com/dockchains/dockchain/node/api"
)

// oneEntry is a journal that never grows.
type oneEntry struct {
	origin string
	noted  chan uint64
}

func (j *oneEntry) Size() uint64           { return 1 }
func (j *oneEntry) Grown() <-chan struct{} { return nil }

func (j *oneEntry) Head() ([]byte, uint64, error) {
	signed, err := j.Checkpoint(1)
	return signed, 1, err
}

func (j *oneEntry) Checkpoint(size uint64) ([]byte, error) {
	return ledger.SignCheckpoint(ledger.Checkpoint{Origin: j.origin, Size: size, Root: tlog.RecordHash([]byte("x"))}, ledgertest.Key(1))
}

func (j *oneEntry) ProveGrowth(context.Context, uint64, uint64) ([]tlog.Hash, error) { return nil, nil }

func (j *oneEntry) Note(note.Key, []byte, note.Sig) error { j.noted <- 1; return nil }

func (j *oneEntry) Before(note.Key) (number, cosigned uint64) { return 0, 0 }

func (j *oneEntry) Question(uint64) ([]byte, error) { return nil, nil }

func (j *oneEntry) NoteBefore(context.Context, note.Key, uint64) error { return nil }

func (j *oneEntry) AskJournals(to note.Key) ([]byte, error) {
	return witness.AskJournals(strings.Split(j.origin, "/journal/")[0], to, time.Unix(1_795_190_400, 0), ledgertest.Key(1))
}

func (j *oneEntry) NoteKnown(context.Context, []witness.KnownJournal) (int, error) { return 0, nil }

// buffer is a log that several write.
type buffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *buffer) count(s string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Count(b.b.String(), s)
}

// A witness may not know the author. The node logs this once, retries until the witness knows
// the author, and then gets a cosignature every ten minutes.
func TestJournalAtWitnessThatLacksTheAuthor(t *testing.T) {
	t.Parallel()
	c := newCosigned(t, 0)
	var said buffer
	c.log = slog.New(slog.NewTextHandler(&said, nil))
	newer := c.net.witness
	old, err := witness.New(witness.Config{Name: newer.Key().Name, Key: ledgertest.Key(2), Store: witnesstest.NewMem(), Logs: witness.LogsFunc(
		func(context.Context, ledger.Checkpoint, note.Note) error { return witness.ErrUnknownLog },
	)})
	if err != nil {
		t.Fatal(err)
	}
	c.net.witness = old
	woken := c.connected.next()
	c.OnConnect("somebody else")
	c.OnConnect(witnessPeer(t))
	<-woken
	j := &oneEntry{witness.JournalOrigin(ledger.Origin(c.deps.Ledger.Network(), c.deps.Me.ID), 7), make(chan uint64, 10)}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.RunJournalCosigning(ctx, j)
	}()
	for tries := range 40 {
		p := <-c.pauses
		if p.d > journalMaxBackoff {
			t.Errorf("a pause of %v after %d tries", p.d, tries)
		}
		if tries == 39 {
			c.net.witness = newer
		}
		c.pass(p)
	}
	<-j.noted
	if n := said.count("does not cosign the journal"); n != 1 {
		t.Errorf("said %d times", n)
	}
	for range 3 {
		if p := <-c.pauses; p.d != journalHeartbeatInterval {
			t.Errorf("a pause of %v", p.d)
		} else {
			c.pass(p)
		}
		c.pass(<-c.pauses)
		<-j.noted
	}
	stop()
	for ended := false; !ended; {
		select {
		case <-c.pauses:
		case <-done:
			ended = true
		}
	}
	if seen := c.CheckJournal(t.Context(), j); len(seen) != 1 || seen[0].State != api.JournalSame || seen[0].Witness != "w" {
		t.Errorf("%+v", seen)
	}
}

func TestCosignedBy(t *testing.T) {
	t.Parallel()
	same := func(sizes ...uint64) (out []api.JournalSeen) {
		for _, s := range sizes {
			out = append(out, api.JournalSeen{State: api.JournalSame, Size: s})
		}
		return append(out, api.JournalSeen{State: api.JournalNoAnswer, Size: 9000})
	}
	for _, c := range []struct {
		seen []api.JournalSeen
		size uint64
		by   int
	}{
		{same(), 0, 0}, {same(10), 10, 1}, {same(10, 12), 10, 2}, {same(12, 3, 12), 12, 2}, {same(5210, 5208, 100), 5208, 2}, {same(7, 7, 7), 7, 3},
	} {
		if size, by := CosignedBy(c.seen); size != c.size || by != c.by {
			t.Errorf("%v: %d by %d", c.seen, size, by)
		}
	}
}
