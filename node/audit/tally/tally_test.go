package tally

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/reputation/runs"
)

var begin = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// machine has a journal and what is counted of it.
type machine struct {
	*Tally
	journal *journal.Journal
	file    string
	clock   atomic.Pointer[time.Time]
	stop    func()
}

func newMachine(t testing.TB) *machine {
	t.Helper()
	dir := t.TempDir()
	m := &machine{file: filepath.Join(dir, "tally"), stop: func() {}}
	m.now(0)
	j, err := journal.Open(journal.Config{
		Dir: filepath.Join(dir, "journal"), Origin: "test/l/me", Notes: &kv.Mem{}, Now: func() time.Time { return begin },
		MaySign: func() error { return nil }, Signer: func() (ledger.Key, error) { return ledgertest.Key(1), nil }, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	m.journal = j
	t.Cleanup(func() { m.stop(); _ = j.Close() })
	return m
}

// now sets the clock to so long after the beginning.
func (m *machine) now(after time.Duration) {
	at := begin.Add(after)
	m.clock.Store(&at)
}

// run counts until it is stopped, as a node does.
func (m *machine) run() {
	m.Tally = Open(m.journal, m.file, nil, func() time.Time { return *m.clock.Load() }, slog.New(slog.DiscardHandler))
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); m.Run(ctx) }()
	m.stop = func() { cancel(); <-done; m.stop = func() {} }
}

// say writes into the journal, and waits until that is counted.
func (m *machine) say(t testing.TB, events ...runs.Event) {
	t.Helper()
	if err := m.journal.Append(t.Context(), events); err != nil {
		t.Fatal(err)
	}
	m.stop()
	m.run()
	for {
		m.mu.RLock()
		done := m.next == m.journal.Size()
		m.mu.RUnlock()
		if done {
			return
		}
		select {
		case <-t.Context().Done():
			t.Fatal("it is never counted")
		case <-time.After(time.Millisecond):
		}
	}
}

func happened(after time.Duration, action, container, image string, class runs.Class) runs.Event {
	return runs.Event{At: begin.Add(after), Kind: runs.Container, Action: action, ID: container, Image: image, Config: "sha256:" + strings.Repeat(image[:1], 64), Digest: "sha256:" + strings.Repeat(image[:1], 63) + "0", Class: class}
}

const aDay = 24 * time.Hour

func TestDays(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.run()
	m.say(t,
		happened(0, runs.Start, "1", "a:1", ""),
		happened(0, runs.Start, "2", "b:1", ""),
		happened(time.Hour, runs.Die, "2", "b:1", runs.Failed),
		happened(2*time.Hour, runs.Start, "2", "b:1", ""),
		happened(3*time.Hour, runs.Die, "2", "b:1", runs.Crash),
		happened(4*aDay, runs.StartFailed, "3", "c:1", runs.NotStarted),
		happened(9*aDay, runs.Die, "1", "a:1", runs.Stopped),
		happened(9*aDay, runs.Start, "4", "b:1", ""),
	)
	m.now(11 * aDay)
	want := map[string]runs.Days{"a:1": {Clean: 10}, "b:1": {Clean: 3, Bad: 1}, "c:1": {Bad: 1}}
	check := func(when string, running int) {
		t.Helper()
		all, total := m.Top(api.TopRequest{})
		got := map[string]runs.Days{}
		for _, i := range all {
			got[i.Name] = i.Days
			if d := m.Days(i.Digest); d != i.Days || m.Days(i.Config) != i.Days {
				t.Errorf("%s: %s has %+v by digest, and %+v in the list", when, i.Name, d, i.Days)
			}
		}
		if total != 3 || !reflect.DeepEqual(got, want) || all[0].Name != "a:1" || all[1].Running != running || all[1].Ends[runs.Crash] != 1 {
			t.Errorf("%s: %+v", when, all)
		}
		worst, total := m.Top(api.TopRequest{Worst: true, Limit: 1})
		if total != 2 || len(worst) != 1 || worst[0].Name != "c:1" {
			t.Errorf("%s the worst: %d, %+v", when, total, worst)
		}
		if one, _ := m.Top(api.TopRequest{Image: strings.Repeat("b", 12)}); len(one) != 1 || one[0].Name != "b:1" {
			t.Errorf("%s by digest: %+v", when, one)
		}
	}
	check("counted", 1)
	m.stop()
	m.run()
	check("after a restart", 1)
	m.stop()
	if err := os.WriteFile(m.file, []byte(`{"version":1,"journal":1,"next":`), 0o600); err != nil {
		t.Fatal(err)
	}
	m.say(t, happened(11*aDay, runs.Pause, "4", "b:1", ""))
	check("with a damaged file", 1)

	ran := m.Ran(begin.Add(aDay), begin.Add(9*aDay))
	if want := map[digest.Digest]runs.Days{digest.Digest(happened(0, "", "", "a", "").Digest): {Clean: 8}, digest.Digest(happened(0, "", "", "c", "").Digest): {Bad: 1}}; !reflect.DeepEqual(ran, want) {
		t.Errorf("in eight days ran %v", ran)
	}

	// Who was away finds what goes on, and what does not.
	gone := happened(12*aDay, runs.Found, "4", "b:1", "")
	gone.Kind, gone.Why = runs.Watch, "gone"
	m.say(t, gone)
	m.now(20 * aDay)
	check("long after the last one ended unseen", 0)
	m.now(1000 * aDay)
	if all, _ := m.Top(api.TopRequest{}); len(all) != 0 {
		t.Errorf("after years there is %+v", all)
	}
}

func TestEarlierNames(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	e := happened(0, runs.Die, "1", "app:1", runs.Crash)
	for _, name := range []string{"web:1", "app:1", "aaaa", e.Config, e.Digest} {
		e.Image = name
		m.say(t, e) // also restarts
	}
	for _, name := range []string{"web", "app"} {
		if got, _ := m.Top(api.TopRequest{Image: name}); len(got) != 1 || got[0].Name != "app:1" || got[0].Bad != 1 {
			t.Errorf("top %s: %+v", name, got)
		}
	}
	var i image
	for n := range 3 * maxAliases {
		i.addName(fmt.Sprint("app:", n))
	}
	if len(i.aliases) != maxAliases {
		t.Errorf("kept %v", i.aliases)
	}
}

func TestPlatformsShareDays(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	a, b := happened(0, runs.Die, "1", "a:1", runs.Stopped), happened(0, runs.Die, "2", "b:1", runs.Crash)
	b.Digest = a.Digest
	m.say(t, a, b)
	root, want := digest.Digest(a.Digest), runs.Days{Bad: 1}
	if own, ran := m.OwnDays(root), m.Ran(begin, begin.Add(aDay)); own != want || ran[root] != want {
		t.Errorf("got %+v and %+v", own, ran)
	}
}

func FuzzFile(f *testing.F) {
	f.Add([]byte(`{"version":1,"journal":5,"next":7,"today":20513}` + "\n" + `{"image":"sha256:aa","name":"a:1","ran":[1,0,0,0,0,0,0],"last":20513}` + "\n" + `{"container":"4f","of":"sha256:aa","since":20513}`))
	f.Add([]byte(`{"version":1,"journal":5,"next":7,"today":-99999999999}` + "\n" + `{"container":"4f","of":"x","since":-9223372036854775808}`))
	m := newMachine(f)
	f.Fuzz(func(t *testing.T, b []byte) {
		x := &Tally{journal: m.journal, now: func() time.Time { return begin }}
		x.reset()
		if x.read(strings.NewReader(string(b))) != nil {
			return
		}
		x.Top(api.TopRequest{})
	})
}

func BenchmarkTop(b *testing.B) {
	x := &Tally{now: func() time.Time { return begin }}
	x.reset()
	for n := range maxImages {
		x.count(runs.Event{At: begin, Kind: runs.Container, Action: runs.Die, ID: fmt.Sprint(n), Image: fmt.Sprintf("app-%d:1", n), Config: fmt.Sprintf("sha256:%064x", n), Class: runs.Failed})
	}
	for b.Loop() {
		if all, _ := x.Top(api.TopRequest{Worst: true, Limit: 20}); len(all) != 20 {
			b.Fatal(len(all))
		}
	}
}

func TestContainersKeepTheirImageNames(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.say(t, happened(0, runs.Start, "1", "app:1", ""), happened(0, runs.Start, "2", "app:latest", ""))
	m.say(t, happened(0, runs.Start, "3", "aaaa", "")) // by the image's ID, and after a restart
	var got []string
	for _, c := range m.Running() {
		got = append(got, c.Image)
	}
	if want := []string{"app:1", "app:latest", "app:latest"}; !reflect.DeepEqual(got, want) {
		t.Errorf("the containers run %q, want %q", got, want)
	}
}
