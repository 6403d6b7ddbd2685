//go:build e2e

package stress

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// talker is a Docker Engine that has one container, and says of it what a test wants.
type talker struct {
	id string

	mu     sync.Mutex
	events []string
	told   int // of them, to whoever listens
	more   chan struct{}
}

// newTalker serves on a socket where nodes look that are started from now on.
func newTalker(t *testing.T) *talker {
	t.Helper()
	dir, err := os.MkdirTemp("", "engine") // names of sockets are short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "s")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	e := &talker{id: strings.Repeat("4f", 32), more: make(chan struct{})}
	server := &http.Server{Handler: e}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	t.Setenv("DOCKER_HOST", "unix://"+socket)
	return e
}

// pauses has the container paused and continued, so many times in all.
func (e *talker) pauses(times int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	at := time.Now().UnixNano()
	for n := range times {
		action := []string{"pause", "unpause"}[len(e.events)%2]
		e.events = append(e.events, fmt.Sprintf(
			`{"Type":"container","Action":%q,"Actor":{"ID":%q,"Attributes":{"image":"box:1","name":"web"}},"scope":"local","time":%d,"timeNano":%d}`+"\n",
			action, e.id, at/1e9, at+int64(n)))
	}
	close(e.more)
	e.more = make(chan struct{})
}

func (e *talker) hasTold() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.told
}

func (e *talker) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const state = `"State":{"Status":"running","Running":true,"StartedAt":"2026-12-20T07:00:00Z"}`
	switch path := r.URL.Path; {
	case strings.HasSuffix(path, "/_ping"):
		fmt.Fprint(w, "OK")
	case strings.HasSuffix(path, "/events") && r.FormValue("until") == "":
		e.tell(w, r)
	case strings.HasSuffix(path, "/containers/json"):
		fmt.Fprintf(w, `[{"Id":%q,"Names":["/web"],"Image":"box:1","State":"running"}]`, e.id)
	case strings.HasSuffix(path, "/containers/"+e.id+"/json"):
		fmt.Fprintf(w, `{"Id":%q,"Name":"/web",%s,"Config":{"Image":"box:1"}}`, e.id, state)
	}
}

// tell says everything that was not said yet.
func (e *talker) tell(w http.ResponseWriter, r *http.Request) {
	for {
		_ = http.NewResponseController(w).Flush()
		e.mu.Lock()
		events, more := e.events[e.told:], e.more
		e.mu.Unlock()
		for some := range slices.Chunk(events, 1000) {
			if _, err := fmt.Fprint(w, strings.Join(some, "")); err != nil {
				return
			}
			e.mu.Lock()
			e.told += len(some)
			e.mu.Unlock()
		}
		if len(events) > 0 {
			continue
		}
		select {
		case <-more:
		case <-r.Context().Done():
			return
		}
	}
}

// takeAll has another program take what is free of a disk.
func takeAll(t *testing.T, file string) {
	t.Helper()
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for b := make([]byte, 4<<10); err == nil; {
		_, err = f.Write(b)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
}

// On a full disk the node keeps serving and reading Docker's events, so containers are not blocked. Once there is
// space, the journal continues intact and records the gap.
func TestJournalOnAFullDisk(t *testing.T) {
	dir, _ := fixture.SmallDisk(t, 96)
	engine := newTalker(t)
	p := testnet.Run(t, fixture.Program(t), filepath.Join(dir, "home"), "--keep-free", "0", "--watch-docker", "--find-peers=false", "--mainline-dht=false")
	last := func() (page api.JournalPage, err error) {
		return p.JournalEntries(t.Context(), api.JournalRequest{Limit: 1000})
	}
	has := func(what string, is func(api.JournalEntry) bool) {
		t.Helper()
		testnet.AwaitNil(t, what, func() error {
			page, err := last()
			if err == nil && !slices.ContainsFunc(page.Entries, is) {
				err = fmt.Errorf("%d entries, the last of %d: %+v", len(page.Entries), page.Next, page.Entries[max(0, len(page.Entries)-3):])
			}
			return err
		})
	}
	engine.pauses(10)
	has("the first events", func(e api.JournalEntry) bool { return e.Number >= 9 })

	other := filepath.Join(dir, "of-another-program")
	takeAll(t, other)
	before, err := last()
	if err != nil {
		t.Fatal(err)
	}
	const many = 60_000 // more than wait in memory
	engine.pauses(many)
	testnet.Await(t, "all of it to be listened to", func() bool { return engine.hasTold() == many+10 })
	testnet.Await(t, "a warning", func() bool { return p.Log("cannot save container events") })
	if _, err := p.Status(t.Context()); err != nil {
		t.Errorf("the node does not answer: %v", err)
	}
	if now, err := last(); err != nil || now.Next > before.Next+1024 { // a page that was there may have taken some
		t.Errorf("%d entries on a full disk, after %d: %v", now.Next, before.Next, err)
	}

	if err := os.Remove(other); err != nil {
		t.Fatal(err)
	}
	has("the gap", func(e api.JournalEntry) bool { return e.Action == runs.Gap && e.Since != nil })
	later := time.Now()
	engine.pauses(2)
	has("what came after it", func(e api.JournalEntry) bool { return e.Kind == runs.Container && !e.At.Before(later) })
	whole := func() uint64 {
		t.Helper()
		c, err := p.VerifyJournal(t.Context())
		if err != nil || len(c.Faults) > 0 || c.Entries < 20_000 {
			t.Errorf("%+v, %v", c, err)
		}
		return c.Entries
	}
	size := whole()
	p.Stop()
	p = testnet.Run(t, fixture.Program(t), p.Home(), "--keep-free", "0", "--watch-docker", "--find-peers=false", "--mainline-dht=false")
	if again := whole(); again < size {
		t.Errorf("%d entries after a restart, of %d", again, size)
	}
}
