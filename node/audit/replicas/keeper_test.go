package replicas

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	web = ledger.AuthorID("bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku")
	db  = ledger.AuthorID("bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy")
)

var start = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

// machine is one with a journal.
type machine struct {
	*journal.Journal
	author ledger.AuthorID
}

func open(t *testing.T, author ledger.AuthorID, size int64) machine {
	t.Helper()
	j, err := journal.Open(journal.Config{
		Dir: filepath.Join(t.TempDir(), "journal"), Origin: "test/l/me", Notes: &kv.Mem{}, Limits: journal.Limits{Size: size},
		MaySign: func() error { return nil }, Signer: func() (ledger.Key, error) { return ledgertest.Key(1), nil }, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = j.Close() })
	return machine{j, author}
}

func (m machine) happen(t *testing.T, from, to int) {
	t.Helper()
	var list []runs.Event
	for n := from; n < to; n++ {
		list = append(list, runs.Event{At: start.Add(time.Duration(n) * time.Second), Kind: runs.Container, Action: runs.Start, ID: strings.Repeat("4f", 32), Name: fmt.Sprint("web-", n)})
	}
	if err := m.Append(t.Context(), list); err != nil {
		t.Fatal(err)
	}
}

// bring brings what a keeper lacks, or a sign of life.
func (m machine) bring(t *testing.T, k *Keeper) (have uint64, wrong string) {
	t.Helper()
	for p := (journal.Part{First: m.Size()}); ; {
		size := p.First + uint64(len(p.Entries))
		signed, err := m.Checkpoint(size)
		if err != nil {
			t.Fatal(err)
		}
		text, _, _ := strings.Cut(string(signed), "\n\n")
		c, err := ledger.ParseCheckpointText(text + "\n")
		if err != nil {
			t.Fatal(err)
		}
		have, wrong, err = k.Add(Signed{Author: m.author, Journal: m.Number(), Size: size, Root: c.Root, Checkpoint: signed}, p)
		if err != nil {
			t.Fatal(err)
		}
		if wrong != "" || have == m.Size() {
			return have, wrong
		}
		if p, err = m.Part(t.Context(), have, 40<<10); err != nil {
			t.Fatal(err)
		}
	}
}

func openKeeper(t *testing.T, cfg Config) *Keeper {
	t.Helper()
	cfg.Log = slog.New(slog.NewTextHandler(t.Output(), nil))
	k, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = k.Close() })
	return k
}

// A machine is marked silent after the timeout, also across a restart, and cleared on its next contact.
func TestSilence(t *testing.T) {
	t.Parallel()
	now := start
	cfg := Config{Dir: t.TempDir(), Silent: 5 * time.Minute, Now: func() time.Time { return now }}
	k := openKeeper(t, cfg)
	a, b := open(t, web, 0), open(t, db, 0)
	a.happen(t, 0, 3)
	b.happen(t, 0, 3)
	a.bring(t, k)
	b.bring(t, k)
	silent := func() (out []ledger.AuthorID) {
		k.checkSilence()
		for _, s := range k.List() {
			if s.Silent {
				out = append(out, s.Author)
			}
		}
		return out
	}
	now = now.Add(4 * time.Minute)
	a.bring(t, k)
	if s := silent(); len(s) != 0 {
		t.Errorf("%v are silent", s)
	}
	now = now.Add(4 * time.Minute)
	if s := silent(); len(s) != 1 || s[0] != db {
		t.Errorf("%v are silent", s)
	}
	if err := k.Close(); err != nil {
		t.Fatal(err)
	}
	k = openKeeper(t, cfg)
	if s := silent(); len(s) != 0 {
		t.Errorf("after the start %v are silent", s)
	}
	now = now.Add(6 * time.Minute)
	a.bring(t, k)
	if s := silent(); len(s) != 1 || s[0] != db {
		t.Errorf("%v are silent", s)
	}
	b.bring(t, k)
	if s := silent(); len(s) != 0 {
		t.Errorf("%v are silent", s)
	}
}

// Copying resumes after entries that were pruned at the source, also after a restart, and respects the per-author
// limit.
func TestMissedEntries(t *testing.T) {
	t.Parallel()
	cfg := Config{Dir: t.TempDir(), Limits: journal.Limits{Size: 3 << 20}}
	k := openKeeper(t, cfg)
	m := open(t, web, 1<<20)
	m.happen(t, 0, 500)
	m.bring(t, k)
	for n := 500; n < 20_500; n += 1000 {
		m.happen(t, n, n+1000)
	}
	if have, wrong := m.bring(t, k); have != m.Size() || wrong != "" {
		t.Fatalf("%d entries, %q", have, wrong)
	}
	if s := k.List()[0]; s.Missed == 0 || s.Entries != m.Size() {
		t.Errorf("%+v", s)
	}
	if err := k.Close(); err != nil {
		t.Fatal(err)
	}
	k = openKeeper(t, cfg)
	m.happen(t, 20_500, 20_600)
	if have, wrong := m.bring(t, k); have != m.Size() || wrong != "" {
		t.Errorf("%d entries, %q", have, wrong)
	}
	list, _, err := Last(t.Context(), k.Machines(), journal.Filter{Container: "web-100"}, 10)
	if err != nil || len(list) != 1 {
		t.Errorf("of before: %+v, %v", list, err)
	}
	for range 4 { // other journals of the same author
		other := open(t, web, 1<<20)
		other.happen(t, 0, 6000)
		other.bring(t, k)
	}
	total := int64(0)
	for _, p := range k.authors[web].copies {
		total += p.Bytes()
	}
	if total > cfg.Size {
		t.Errorf("%d bytes are kept, of at most %d", total, cfg.Size)
	}
}

// The keeper rejects a different history with a known journal number, and a forged prefix.
func TestAnotherHistory(t *testing.T) {
	t.Parallel()
	k := openKeeper(t, Config{Dir: t.TempDir()})
	m, other := open(t, web, 0), open(t, web, 0)
	m.happen(t, 0, 10)
	m.bring(t, k)
	other.happen(t, 5, 25)
	part, err := other.Part(t.Context(), 0, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	have, wrong, err := k.Add(Signed{Author: web, Journal: m.Number(), Size: 20}, part)
	if err != nil || have != 10 || wrong != Changed || k.List()[0].Wrong != Changed {
		t.Errorf("%d entries, %q, %v, %+v", have, wrong, err, k.List())
	}
	have, wrong, err = k.Add(Signed{Author: db, Journal: 7, Size: 20}, part)
	if err != nil || have != 0 || wrong != Changed {
		t.Errorf("a new one: %d entries, %q, %v", have, wrong, err)
	}
	if have, wrong := m.bring(t, k); have != 10 || wrong != "" || k.List()[1].Wrong != "" { // db is before it
		t.Errorf("%d entries, %q, %+v", have, wrong, k.List())
	}
}
