package watch

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// file is a journal in a file, a line an event.
type file struct {
	path  string
	stall chan struct{} // Append waits for it; nil: it does not
	fail  func() error  // of Append; nil: it does not

	mu sync.Mutex
}

func newFile(t testing.TB) *file { return &file{path: filepath.Join(t.TempDir(), "journal")} }

func (f *file) Append(_ context.Context, events []runs.Event) error {
	if f.stall != nil {
		<-f.stall
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fail != nil {
		if err := f.fail(); err != nil {
			return err
		}
	}
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	for _, e := range events {
		if err := enc.Encode(e); err != nil {
			return err
		}
	}
	out, err := os.OpenFile(f.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer out.Close()
	if _, err := out.Write(b.Bytes()); err != nil {
		return err
	}
	return out.Sync()
}

func (f *file) Size() uint64 {
	n := uint64(0)
	if err := f.Read(context.Background(), 0, func(uint64, runs.Event) error { n++; return nil }); err != nil {
		panic(err)
	}
	return n
}

func (f *file) Read(_ context.Context, from uint64, each func(uint64, runs.Event) error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	b, err := os.ReadFile(f.path)
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	n := uint64(0)
	for line := range bytes.Lines(b) {
		var e runs.Event
		if err := json.Unmarshal(line, &e); err != nil {
			return err
		}
		if n++; n > from {
			if err := each(n-1, e); err != nil {
				return err
			}
		}
	}
	return nil
}

// all are the events of the journal that pass.
func (f *file) all(t testing.TB, pass func(runs.Event) bool) []runs.Event {
	t.Helper()
	var events []runs.Event
	err := f.Read(t.Context(), 0, func(_ uint64, e runs.Event) error {
		if !daylist.Has(&e) && pass(e) {
			events = append(events, e)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return events
}

func action(names ...string) func(runs.Event) bool {
	return func(e runs.Event) bool { return slices.Contains(names, e.Action) }
}

// await waits until the journal has n events that pass.
func (f *file) await(t testing.TB, n int, pass func(runs.Event) bool) []runs.Event {
	t.Helper()
	var got []runs.Event
	await(t, fmt.Sprintf("%d events in the journal", n), func() bool {
		got = f.all(t, pass)
		return len(got) >= n
	})
	return got
}

func await(t testing.TB, what string, cond func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !cond(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("gave up waiting for ", what)
		}
	}
}

// mock is an Engine that says what a test wants, and remembers as many events as Docker does.
type mock struct {
	*httptest.Server
	memory int
	server string        // its Server header
	stall  chan struct{} // inspections wait for it; nil: they do not

	mu         sync.Mutex
	now        time.Time // on its clock; zero: it is right
	events     []string
	first      int // events before it are forgotten
	more       chan struct{}
	containers map[string]string // what inspections say
	images     map[string]string // by name
	imageList  string
	list       string
	hung       chan struct{} // closed when it hangs up
	asked      []string

	stalled  bool          // its listener does not read
	buffered int           // events that wait for the stalled listener
	dropped  map[int]bool  // the events that did not fit into that buffer
	noList   bool          // it refuses to list containers
	listTime time.Duration // how long it needs for that list
}

// dockerBuffer is how many events Docker keeps for a listener that does not read.
const dockerBuffer = 1024

func newMock(t testing.TB) *mock {
	m := &mock{memory: 256, more: make(chan struct{}), hung: make(chan struct{}), containers: map[string]string{}, list: "[]"}
	m.Server = httptest.NewServer(m)
	t.Cleanup(m.Close)
	t.Cleanup(m.hangUp)
	return m
}

// say tells events, each a JSON document.
func (m *mock) say(lines ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, line := range lines {
		if m.stalled {
			m.buffered++
			m.dropped[len(m.events)] = m.buffered > dockerBuffer
		}
		m.events = append(m.events, line)
	}
	m.first = max(m.first, len(m.events)-m.memory)
	close(m.more)
	m.more = make(chan struct{})
}

// whileStalled keeps the listener from reading while f runs.
func (m *mock) whileStalled(f func()) {
	m.set(func() { m.stalled, m.buffered, m.dropped = true, 0, map[int]bool{} })
	f()
	m.set(func() { m.stalled = false })
	m.say()
}

func (m *mock) set(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

// hangUp ends all connections to streams.
func (m *mock) hangUp() {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.hung)
	m.hung = make(chan struct{})
}

func (m *mock) dial() (func(context.Context) (net.Conn, error), error) {
	return func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", m.Listener.Addr().String())
	}, nil
}

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	m.asked = append(m.asked, r.Method+" "+r.URL.Path)
	now, list, noList, listTime := m.now, m.list, m.noList, m.listTime
	m.mu.Unlock()
	w.Header().Set("Server", m.server)
	if !now.IsZero() {
		w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
	}
	switch path := r.URL.Path; {
	case r.Method != http.MethodGet:
		http.Error(w, "this proxy only lets people read", http.StatusForbidden)
	case path == "/_ping":
		fmt.Fprint(w, "OK")
	case path == "/events":
		m.stream(w, r)
	case path == "/images/json":
		fmt.Fprint(w, m.imageList)
	case path == "/containers/json" && noList:
		http.Error(w, "busy", http.StatusInternalServerError)
	case path == "/containers/json":
		retry.Sleep(r.Context(), listTime)
		fmt.Fprint(w, list)
	case strings.HasPrefix(path, "/containers/"):
		if m.stall != nil {
			<-m.stall
		}
		m.mu.Lock()
		text, ok := m.containers[strings.Split(path, "/")[2]]
		m.mu.Unlock()
		if !ok {
			http.NotFound(w, r)
			return
		}
		fmt.Fprintln(w, text)
	default:
		name, _ := strings.CutSuffix(strings.TrimPrefix(path, "/images/"), "/json")
		if text, ok := m.images[name]; ok {
			fmt.Fprintln(w, text)
			return
		}
		http.NotFound(w, r)
	}
}

func (m *mock) stream(w http.ResponseWriter, r *http.Request) {
	nano := func(name string) int64 {
		seconds, rest, _ := strings.Cut(r.FormValue(name), ".")
		n, _ := strconv.ParseInt(seconds+rest, 10, 64)
		return n
	}
	since, until := nano("since"), nano("until")
	m.mu.Lock()
	next, begun, hung := m.first, len(m.events), m.hung
	m.mu.Unlock()
	out := bufio.NewWriter(w)
	for {
		m.mu.Lock()
		var lines []string
		for ; next < len(m.events) && !m.stalled; next++ {
			at, isLive := atOf(m.events[next]), next >= begun && until == 0
			if (isLive && !m.dropped[next]) || (!isLive && at >= since && (until == 0 || at <= until)) {
				lines = append(lines, m.events[next])
			}
		}
		more := m.more
		m.mu.Unlock()
		for _, line := range lines {
			_, _ = out.WriteString(line + "\n")
		}
		if out.Flush() != nil || until != 0 {
			return
		}
		w.(http.Flusher).Flush()
		select {
		case <-more:
		case <-hung:
			return
		case <-r.Context().Done():
			return
		}
	}
}

func atOf(line string) int64 {
	_, rest, _ := strings.Cut(line, `"timeNano":`)
	n, _ := strconv.ParseInt(strings.TrimRight(rest, "}"), 10, 64)
	return n
}

// start runs a watcher until the test ends, or stop is called.
func start(t testing.TB, m *mock, j Journal) (w *Watcher, stop func()) {
	t.Helper()
	return startWith(t, Config{Dial: m.dial, Pause: 10 * time.Millisecond, Patience: 3 * time.Second}, j)
}

func startWith(t testing.TB, cfg Config, j Journal) (w *Watcher, stop func()) {
	t.Helper()
	w = New(cfg, j, slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})))
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	done := make(chan struct{})
	go func() { defer close(done); w.Run(ctx) }()
	stop = sync.OnceFunc(func() { cancel(); <-done })
	t.Cleanup(stop)
	return w, stop
}

// event is one of a container as Docker writes it.
func event(at time.Time, id, action string, attributes map[string]string) string {
	all := map[string]string{"image": "box:1", "name": "c-" + id}
	for k, v := range attributes {
		all[k] = v
	}
	b, err := json.Marshal(all)
	if err != nil {
		panic(err)
	}
	name, _ := json.Marshal(action)
	return fmt.Sprintf(`{"Type":"container","Action":%s,"Actor":{"ID":%q,"Attributes":%s},"scope":"local","time":%d,"timeNano":%d}`, name, id, b, at.Unix(), at.UnixNano())
}

// end is an event that a test can wait for.
func end(at time.Time) string {
	return fmt.Sprintf(`{"Type":"image","Action":"tag","Actor":{"ID":"sha256:00","Attributes":{"name":"end:1"}},"timeNano":%d}`, at.UnixNano())
}

func isEnd(e runs.Event) bool { return e.Name == "end:1" }
