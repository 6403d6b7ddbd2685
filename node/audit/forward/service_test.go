package forward

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// An unreachable endpoint catches up in order, also after a restart, and does not delay other endpoints.
func TestDownEndpointDoesNotBlockOthers(t *testing.T) {
	t.Parallel()
	var down atomic.Bool
	down.Store(true)
	away := newReceiver(t, func(int, []byte) int {
		if down.Load() {
			return 404 // refusals are waited out, too
		}
		return 200
	})
	live := newReceiver(t, nil)
	mute := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })) // hangs up
	defer mute.Close()
	notes := &kv.Mem{}
	j := openJournal(t, t.TempDir(), notes, 0)
	endpoints := []Endpoint{
		{Name: "away", URL: away.URL, Backoff: quick, Threshold: 3},
		{Name: "live", URL: live.URL, Backoff: quick},
		{Name: "mute", URL: mute.URL, Backoff: quick, Threshold: 3},
		{Name: "off", URL: live.URL, Disabled: true},
	}
	s := open(t, j, notes, endpoints...)
	stop := running(t, s)
	happen(t, j, 0, 700)
	await(t, "the live one to have all", func() bool { return s.Stats()[1].Behind == 0 })
	await(t, "failures", func() bool { return s.Stats()[0].Failures > 5 && s.Stats()[2].Failures > 5 })
	st := s.Stats()
	if st[0].Behind != 700 || st[0].LastStatus != 404 || !st[0].Oldest.Equal(noon) || st[2].Behind != 700 || st[2].LastError == "" || st[3].Behind != 700 {
		t.Errorf("%+v", st)
	}
	if st[1].Delivered != 700 || st[1].LastError != "" {
		t.Errorf("%+v", st[1])
	}
	stop()
	s = open(t, j, notes, endpoints...) // another start
	running(t, s)
	happen(t, j, 700, 900)
	down.Store(false)
	await(t, "all to be told", func() bool { return s.Stats()[0].Behind == 0 && s.Stats()[1].Behind == 0 })
	for _, r := range []*receiver{away, live} {
		if d := cmp.Diff(namesOf(0, 900), once(r.names())); d != "" { // a busy machine may answer too late
			t.Errorf("-want +got\n%s", d)
		}
	}
}

// Requests carry CloudEvents 1.0 and the configured headers.
func TestCloudEvents(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, nil)
	j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
	s := open(t, j, &kv.Mem{}, Endpoint{Name: "x", URL: r.URL + "/hook?a=b", Token: "secret", Headers: map[string][]string{"X-A": {"1", "2"}}})
	running(t, s)
	happen(t, j, 0, 1)
	await(t, "an event", func() bool { return len(r.names()) == 1 })
	want := fmt.Sprintf(`[{"specversion":"1.0","id":"%d/0","source":"test/l/me/journal","type":"com.github.dockchains.container.die",`+
		`"subject":"web-0","time":"2026-12-21T12:00:00Z","host":"box","datacontenttype":"application/json","data":{"at":"2026-12-21T12:00:00Z",`+
		`"kind":"container","action":"die","id":"4f1c","name":"web-0","image":"nginx:1.27","exit":139,"class":"crash"}}]`, j.Number())
	if d := cmp.Diff(want, string(r.body)); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
	if h := r.heads[0]; h.Get("Authorization") != "Bearer secret" || !slices.Equal(h.Values("X-A"), []string{"1", "2"}) {
		t.Errorf("headers %v", h)
	}
}

// A new endpoint starts at the journal's end, or at its start with FromStart. A removed endpoint's cursor is deleted.
func TestInitialCursor(t *testing.T) {
	t.Parallel()
	r, all := newReceiver(t, nil), newReceiver(t, nil)
	places := &kv.Mem{}
	j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
	happen(t, j, 0, 10)
	s := open(t, j, places, Endpoint{Name: "new", URL: r.URL}, Endpoint{Name: "all", URL: all.URL, FromStart: true})
	happen(t, j, 10, 12) // before it runs
	stop := running(t, s)
	await(t, "all to be told", func() bool { return s.Stats()[0].Behind+s.Stats()[1].Behind == 0 })
	if d := cmp.Diff(namesOf(10, 12), r.names()) + cmp.Diff(namesOf(0, 12), all.names()); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
	stop()
	open(t, j, places)
	err := places.View(func(tx kv.Txn) error {
		for key := range tx.Each("", "") {
			t.Errorf("%s is left", key)
		}
		return tx.Err()
	})
	if err != nil {
		t.Error(err)
	}
}

// Entries pruned before delivery are reported as a gap.
func TestGap(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, nil)
	notes := &kv.Mem{}
	j := openJournal(t, t.TempDir(), notes, 1<<20)
	s := open(t, j, notes, Endpoint{Name: "x", URL: r.URL})
	for n := 0; n < 20_000; n += 1000 {
		happen(t, j, n, n+1000)
	}
	first := uint64(0)
	_ = j.Read(t.Context(), 0, func(n uint64, _ runs.Event) error { first = n; return errStopIteration })
	if first == 0 {
		t.Fatal("nothing made room")
	}
	running(t, s)
	await(t, "all to be told", func() bool { return s.Stats()[0].Behind == 0 })
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.got[0]; e.ID != fmt.Sprintf("%d/0-%d", j.Number(), first-1) || e.Type != "com.github.dockchains.watch.gap" || e.Data.Why == "" {
		t.Errorf("the first is %+v", e)
	}
	if e := r.got[1]; e.ID != fmt.Sprintf("%d/%d", j.Number(), first) {
		t.Errorf("the second is %+v", e)
	}
}

// After a truncation, new entries with reused numbers are not mistaken for delivered ones.
func TestCutOffJournal(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, nil)
	dir, notes := t.TempDir(), &kv.Mem{}
	j := openJournal(t, dir, notes, 0)
	s := open(t, j, notes, Endpoint{Name: "x", URL: r.URL})
	stop := running(t, s)
	happen(t, j, 0, 5)
	files, err := filepath.Glob(filepath.Join(dir, "journal", "*", "*.entries"))
	if err != nil || len(files) != 1 {
		t.Fatal(files, err)
	}
	before, err := os.Stat(files[0])
	if err != nil {
		t.Fatal(err)
	}
	happen(t, j, 5, 10)
	await(t, "all to be told", func() bool { return s.Stats()[0].Behind == 0 }) // and noted
	stop()
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(files[0], before.Size()); err != nil {
		t.Fatal(err)
	}
	j = openJournal(t, dir, notes, 0)
	s = open(t, j, notes, Endpoint{Name: "x", URL: r.URL})
	happen(t, j, 20, 21) // takes the number of one that was told
	running(t, s)
	await(t, "the rest", func() bool { return len(r.names()) == 12 })
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.got[10]; e.ID != fmt.Sprintf("%d/5-9", j.Number()) || !strings.Contains(e.Data.Why, "cut off") {
		t.Errorf("%+v", e)
	}
	if e := r.got[11]; e.ID != fmt.Sprintf("%d/5/2", j.Number()) || e.Data.Name != "web-20" {
		t.Errorf("%+v", e)
	}
}

// After a restore, the new journal is forwarded from its start.
func TestAnotherJournal(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, nil)
	places := &kv.Mem{}
	for i := range 2 {
		j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
		s := open(t, j, places, Endpoint{Name: "x", URL: r.URL})
		stop := running(t, s)
		happen(t, j, 5*i, 5*i+5)
		await(t, "all to be told", func() bool { return s.Stats()[0].Behind == 0 })
		stop()
	}
	if d := cmp.Diff(namesOf(0, 10), r.names()); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
}

// The batch size shrinks for an endpoint that rejects large batches.
func TestTooLarge(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, func(_ int, body []byte) int {
		if len(body) > 4000 {
			return http.StatusRequestEntityTooLarge
		}
		return 200
	})
	j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
	s := open(t, j, &kv.Mem{}, Endpoint{Name: "x", URL: r.URL, Backoff: quick, Threshold: 1000})
	happen(t, j, 0, 100)
	running(t, s)
	await(t, "all to be told", func() bool { return s.Stats()[0].Behind == 0 })
	if d := cmp.Diff(namesOf(0, 100), r.names()); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	t.Parallel()
	var elsewhere atomic.Int64
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			elsewhere.Add(1)
		}
		http.Redirect(w, r, "/other", http.StatusTemporaryRedirect)
	}))
	defer srv.Close()
	j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
	s := open(t, j, &kv.Mem{}, Endpoint{Name: "x", URL: srv.URL, Backoff: quick, Threshold: 1000})
	defer running(t, s)()
	happen(t, j, 0, 1)
	await(t, "some attempts", func() bool { return s.Stats()[0].Failures > 3 })
	if st := s.Stats()[0]; elsewhere.Load() != 0 || st.Behind != 1 || st.LastStatus != 307 {
		t.Errorf("%d requests elsewhere, %+v", elsewhere.Load(), st)
	}
}

// Delivery works with an endpoint whose certificate comes from a configured CA.
func TestEndpointWithItsOwnCA(t *testing.T) {
	t.Parallel()
	r := &receiver{t: t}
	r.Server = httptest.NewTLSServer(http.HandlerFunc(r.serve))
	defer r.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.Certificate().Raw})
	j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
	s := open(t, j, &kv.Mem{}, Endpoint{Name: "ca", URL: r.URL, CA: ca}, Endpoint{Name: "system", URL: r.URL, Backoff: quick})
	defer running(t, s)()
	happen(t, j, 0, 1)
	await(t, "an event over TLS", func() bool { return s.Stats()[0].Behind == 0 })
	await(t, "a failure", func() bool { return s.Stats()[1].Failures > 0 })
	if st := s.Stats()[1]; st.Behind != 1 || !strings.Contains(st.LastError, "certificate") {
		t.Errorf("with the system's authorities: %+v", st)
	}
}

func TestEndpointsAreValidated(t *testing.T) {
	t.Parallel()
	good := Endpoint{Name: "x", URL: "https://h/p"}
	for name, change := range map[string]func(*Endpoint){
		"name":      func(e *Endpoint) { e.Name = "a b" },
		"no name":   func(e *Endpoint) { e.Name = "" },
		"scheme":    func(e *Endpoint) { e.URL = "ftp://h/" },
		"no host":   func(e *Endpoint) { e.URL = "http:///x" },
		"password":  func(e *Endpoint) { e.URL = "http://u:p@h/" },
		"format":    func(e *Endpoint) { e.Format = "syslog" },
		"timeout":   func(e *Endpoint) { e.Timeout = -1 },
		"threshold": func(e *Endpoint) { e.Threshold = -1 },
		"ca":        func(e *Endpoint) { e.CA = []byte("none") },
	} {
		e := good
		change(&e)
		if Validate([]Endpoint{e}) == nil {
			t.Errorf("%s: it is taken", name)
		}
	}
	if Validate([]Endpoint{good, good}) == nil || Validate(make([]Endpoint, 17)) == nil {
		t.Error("two of a name, or too many, are taken")
	}
	if err := Validate([]Endpoint{good}); err != nil {
		t.Error(err)
	}
}

func TestTargets(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ url, format, want string }{
		{"http://Host", CloudEvents, "http://host/"},
		{"https://h:443/a?b=c#d", CloudEvents, "https://h/a?b=c"},
		{"http://h:4318", OTLP, "http://h:4318/v1/logs"},
		{"http://h:4318/", OTLP, "http://h:4318/v1/logs"},
		{"https://h/otlp/v1/logs", OTLP, "https://h/otlp/v1/logs"},
		{"http://[::1]:80/x", "", "http://[::1]/x"},
		{"http://[::1]/x", "", "http://[::1]/x"},
	} {
		u, err := Endpoint{URL: c.url, Format: c.format}.target()
		if err != nil || u.String() != c.want {
			t.Errorf("%s: %v, %v, want %s", c.url, u, err, c.want)
		}
	}
}

// The names and shapes are those of the JSON that the specification of OTLP asks for, in
// opentelemetry/proto/logs/v1/logs.proto.
func TestOTLP(t *testing.T) {
	t.Parallel()
	answer := `{"partialSuccess":{"rejectedLogRecords":"1","errorMessage":"too old"}}`
	var body atomic.Pointer[[]byte]
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var b bytes.Buffer
		if _, err := b.ReadFrom(r.Body); err != nil || r.URL.Path != "/v1/logs" || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("%s %v, %v", r.URL, r.Header, err)
		}
		raw := b.Bytes()
		body.Store(&raw)
		_, _ = w.Write([]byte(answer))
	}))
	defer srv.Close()
	j := openJournal(t, t.TempDir(), &kv.Mem{}, 0)
	s := open(t, j, &kv.Mem{}, Endpoint{Name: "x", URL: srv.URL, Format: OTLP})
	defer running(t, s)()
	happen(t, j, 0, 1)
	await(t, "a record", func() bool { return s.Stats()[0].Behind == 0 })
	var got, want any
	text := fmt.Sprintf(`{"resourceLogs":[{"resource":{"attributes":[
		{"key":"service.name","value":{"stringValue":"dockchain"}},
		{"key":"service.version","value":{"stringValue":"1"}},
		{"key":"service.instance.id","value":{"stringValue":"test/l/me/journal"}},
		{"key":"host.name","value":{"stringValue":"box"}}]},
		"scopeLogs":[{"scope":{"name":"dockchain.journal","version":"1"},"logRecords":[{
			"timeUnixNano":"1797854400000000000","observedTimeUnixNano":"1797854400000000000","severityNumber":17,"severityText":"ERROR",
			"body":{"stringValue":"container web-0 die: crash, exit 139"},
			"attributes":[
				{"key":"log.record.uid","value":{"stringValue":"%d/0"}},
				{"key":"dockchain.kind","value":{"stringValue":"container"}},
				{"key":"dockchain.action","value":{"stringValue":"die"}},
				{"key":"dockchain.class","value":{"stringValue":"crash"}},
				{"key":"container.id","value":{"stringValue":"4f1c"}},
				{"key":"container.name","value":{"stringValue":"web-0"}},
				{"key":"container.image.name","value":{"stringValue":"nginx:1.27"}},
				{"key":"process.exit.code","value":{"intValue":"139"}}],
			"eventName":"dockchain.container.die"}]}]}]}`, j.Number())
	if err := json.Unmarshal(*body.Load(), &got); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(text), &want); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
	if st := s.Stats()[0]; st.Refused != 1 {
		t.Errorf("%+v", st)
	}
}

func TestLevels(t *testing.T) {
	t.Parallel()
	for class, want := range map[runs.Class]int{
		runs.Clean: levelInfo, runs.Stopped: levelInfo, "": levelInfo, runs.ChildOOM: levelWarn, runs.Unknown: levelWarn,
		runs.Failed: levelError, runs.Crash: levelError, runs.OutOfMemory: levelError, runs.NotStarted: levelError,
	} {
		if got := levelOf(runs.Event{Kind: runs.Container, Action: runs.Die, Class: class}); got != want {
			t.Errorf("%q: %d, want %d", class, got, want)
		}
	}
}

func FuzzRejected(f *testing.F) {
	f.Add([]byte(`{}`))
	f.Add([]byte(`{"partialSuccess":{"rejectedLogRecords":"3","errorMessage":"x"}}`))
	f.Add([]byte(`{"partialSuccess":{"rejectedLogRecords":3}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if n, why := parseRejected(b); n < 0 || len(why) > runs.MaxText {
			t.Errorf("%d, %d bytes", n, len(why))
		}
	})
}

// Daily lists are not sent, and do not count as missing.
func TestDailyListsAreSkipped(t *testing.T) {
	t.Parallel()
	r, notes := newReceiver(t, nil), &kv.Mem{}
	j := openJournal(t, t.TempDir(), notes, 0)
	s := open(t, j, notes, Endpoint{Name: "live", URL: r.URL, Backoff: quick})
	running(t, s)
	listed := runs.Event{At: ended(0).At, Kind: runs.Watch, Action: daylist.Running, Name: "listed"}
	for _, e := range []runs.Event{listed, ended(0), listed, ended(1), listed} {
		if err := j.Append(t.Context(), []runs.Event{e}); err != nil {
			t.Fatal(err)
		}
		await(t, "the endpoint to have all", func() bool { return s.Stats()[0].Behind == 0 })
	}
	if diff := cmp.Diff(namesOf(0, 2), r.names()); diff != "" || s.Stats()[0].Delivered != 2 {
		t.Error(diff, s.Stats())
	}
}
