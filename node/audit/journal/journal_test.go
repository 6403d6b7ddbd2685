package journal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/reputation/runs"
)

var start = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

func testConfig(t testing.TB) Config {
	return Config{
		Dir: filepath.Join(t.TempDir(), "journal"), Origin: "test/l/me", Notes: &kv.Mem{}, Now: func() time.Time { return start },
		MaySign: func() error { return nil }, Signer: func() (ledger.Key, error) { return ledgertest.Key(1), nil }, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
}

func open(t testing.TB, cfg Config) *Journal {
	t.Helper()
	j, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := j.Close(); err != nil {
			t.Error(err)
		}
	})
	return j
}

// event is number n of a busy machine.
func event(n int) runs.Event {
	exit := n % 3
	return runs.Event{
		At: start.Add(time.Duration(n) * time.Millisecond), Kind: runs.Container, Action: runs.Die, Exit: &exit, Class: runs.Clean,
		ID: fmt.Sprintf("%064x", n), Name: fmt.Sprintf("web-%d", n), Image: fmt.Sprintf("app%d:1.%d", n%1000, n%7),
		Config: fmt.Sprintf("sha256:%064x", n%1000),
	}
}

func events(from, to int) []runs.Event {
	var out []runs.Event
	for n := from; n < to; n++ {
		out = append(out, event(n))
	}
	return out
}

func add(t testing.TB, j *Journal, from, to int) {
	t.Helper()
	if err := j.Append(context.Background(), events(from, to)); err != nil {
		t.Fatal(err)
	}
}

// check reads all from a number on, and wants the events from first to last in it.
func check(t *testing.T, j *Journal, from uint64, first, last int) {
	t.Helper()
	at := first
	err := j.Read(t.Context(), from, func(n uint64, e runs.Event) error {
		if e.Kind == runs.Watch {
			return nil
		}
		if e.ID != event(at).ID || !e.At.Equal(event(at).At) {
			return fmt.Errorf("number %d is %s, want event %d", n, e.Name, at)
		}
		at++
		return nil
	})
	if err != nil || at != last {
		t.Errorf("read up to event %d, %v, want %d", at, err, last)
	}
}

// The root matches package tlog's at every size, across segments and after reopening.
func TestTree(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Size = minSize // files of 128 kB
	j := open(t, cfg)
	if j.Size() != 0 || j.Number() != 0 {
		t.Error("a new journal is not empty")
	}
	if _, err := os.Stat(cfg.Dir); err == nil {
		t.Error("an empty journal has files")
	}
	at := 0
	for _, n := range []int{1, 2, 253, 1, 1, 255, 600, 13, 500, 700} {
		grown := j.Grown()
		add(t, j, at, at+n)
		<-grown
		at += n
		if at%2 == 0 {
			if err := j.Close(); err != nil {
				t.Fatal(err)
			}
			j = open(t, cfg)
		}
		if j.Size() != uint64(at) {
			t.Fatalf("%d entries, want %d", j.Size(), at)
		}
	}
	if len(j.segments) < 3 {
		t.Errorf("%d files", len(j.segments))
	}
	check(t, j, 0, 0, at)
	check(t, j, 300, 300, at)
	var stored []tlog.Hash
	reader := tlog.HashReaderFunc(func(indexes []int64) (out []tlog.Hash, err error) {
		for _, i := range indexes {
			out = append(out, stored[i])
		}
		return out, nil
	})
	v := j.view()
	err := v.walk(t.Context(), 0, 0, 1<<62, func(n uint64, r record) error {
		more, err := tlog.StoredHashesForRecordHash(int64(n), r.hash, reader)
		stored = append(stored, more...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for size := uint64(1); size <= j.Size(); size += 97 {
		want, err := tlog.TreeHash(int64(size), reader)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := v.root(size); got != want || err != nil {
			t.Errorf("root of %d: %v, %v, want %v", size, got, err, want)
		}
	}
	since, err := j.Since(event(1000).At)
	if err != nil || len(since) != at-1000 || since[0].ID != event(1000).ID {
		t.Errorf("%d events since, %v, want %d", len(since), err, at-1000)
	}
}

// Concurrent appends are written together, and each caller's events stay in order.
func TestManyCallers(t *testing.T) {
	t.Parallel()
	j := open(t, testConfig(t))
	const callers, each = 50, 20
	var wg sync.WaitGroup
	for c := range callers {
		wg.Go(func() {
			for i := range each {
				e := event(c)
				e.Program = fmt.Sprint(i)
				if err := j.Append(t.Context(), []runs.Event{e}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	next := map[string]int{}
	err := j.Read(t.Context(), 0, func(_ uint64, e runs.Event) error {
		if e.Program != fmt.Sprint(next[e.ID]) {
			t.Errorf("%s: %s, want %d", e.Name, e.Program, next[e.ID])
		}
		next[e.ID]++
		return nil
	})
	if err != nil || len(next) != callers || j.Size() != callers*each {
		t.Errorf("%d callers, %d entries, %v", len(next), j.Size(), err)
	}
}

// Pruning by size appends a "removed" entry and leaves the tree unchanged.
func TestRemoved(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Size = minSize
	j := open(t, cfg)
	var size uint64
	var root tlog.Hash
	for at := 0; at < 20_000; at += 500 {
		add(t, j, at, at+500)
		if at == 18_000 {
			size = j.Size()
			var err error
			if root, err = j.view().root(size); err != nil {
				t.Fatal(err)
			}
		}
	}
	if len(j.segments) > 12 || j.removed.Before == 0 {
		t.Fatalf("%d files, removed before %d", len(j.segments), j.removed.Before)
	}
	for range 2 {
		v := j.view()
		if now, err := v.root(size); now != root || err != nil {
			t.Errorf("the root changed, or %v", err)
		}
		newest, err := v.root(v.size)
		if err != nil {
			t.Fatal(err)
		}
		proof, err := tlog.ProveTree(int64(v.size), int64(size), v)
		if err != nil {
			t.Fatal(err)
		}
		if err := tlog.CheckTree(proof, int64(v.size), newest, int64(size), root); err != nil {
			t.Error(err)
		}
		said := ""
		err = j.Read(t.Context(), 0, func(_ uint64, e runs.Event) error {
			if e.Action == Removed {
				said = e.ID
			}
			return nil
		})
		if said != fmt.Sprint(j.removed.Before) || err != nil {
			t.Errorf("the last entry about it says %q, %v, want %d", said, err, j.removed.Before)
		}
		if err := j.Close(); err != nil {
			t.Fatal(err)
		}
		j = open(t, cfg)
	}
}

// Entries older than the retention period are pruned.
func TestRemovedByAge(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	now := start
	cfg.Now = func() time.Time { return now }
	j := open(t, cfg)
	for day := range 800 {
		now = start.Add(time.Duration(day) * 24 * time.Hour)
		e := event(day)
		e.At = now
		if err := j.Append(t.Context(), []runs.Event{e, e, e, e, e, e, e, e, e, e}); err != nil {
			t.Fatal(err)
		}
	}
	var oldest time.Time
	err := j.Read(t.Context(), 0, func(_ uint64, e runs.Event) error {
		if oldest.IsZero() {
			oldest = e.At
		}
		return nil
	})
	if days := now.Sub(oldest).Hours() / 24; err != nil || days < 400 || days > 500 {
		t.Errorf("%v days are kept, %v", days, err)
	}
}

// An author who needs several signatures gets no journal, and no files are created.
func TestSeveralKeys(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	errSeveralKeys := errors.New("several keys must sign")
	cfg.MaySign = func() error { return errSeveralKeys }
	j := open(t, cfg)
	if err := j.Append(t.Context(), events(0, 1)); !errors.Is(err, errSeveralKeys) {
		t.Error(err)
	}
	if _, err := os.Stat(cfg.Dir); err == nil {
		t.Error("there are files")
	}
}

// After a restore from backup, a new journal starts and names its predecessor.
func TestFollows(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	j := open(t, cfg)
	add(t, j, 0, 5)
	cfg.Dir = filepath.Join(t.TempDir(), "journal")
	k := open(t, cfg)
	add(t, k, 0, 1)
	if k.Number() == j.Number() || k.Size() != 2 {
		t.Errorf("journal %d after %d, with %d entries", k.Number(), j.Number(), k.Size())
	}
	first, err := k.Since(time.Time{})
	if err != nil || first[0].Action != Follows || first[0].ID != fmt.Sprint(j.Number()) {
		t.Errorf("it begins with %v, %v", first, err)
	}
}

// The intact prefix of a torn batch is kept. Earlier synced entries keep their positions, even if they were altered.
func TestTorn(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	j := open(t, cfg)
	add(t, j, 0, 10)
	synced := j.segments[0].end
	add(t, j, 10, 20)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(j.dir(), segmentName(0)+entriesExt)
	whole, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for cut := int(synced); cut <= len(whole); cut += 7 {
		if err := os.WriteFile(name, whole[:cut], 0o600); err != nil {
			t.Fatal(err)
		}
		k := open(t, cfg)
		if k.Size() < 10 {
			t.Fatalf("cut at %d: %d entries", cut, k.Size())
		}
		check(t, k, 0, 0, int(k.Size()))
		add(t, k, int(k.Size()), 25)
		check(t, k, 0, 0, 25)
	}
	changed := append([]byte(nil), whole...)
	changed[50] ^= 1
	changed[len(whole)-100] ^= 1
	if err := os.WriteFile(name, changed, 0o600); err != nil {
		t.Fatal(err)
	}
	if k := open(t, cfg); k.Size() != 19 {
		t.Errorf("%d entries, want 19", k.Size())
	}
}
