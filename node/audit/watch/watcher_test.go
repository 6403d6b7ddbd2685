package watch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/reputation/runs"
)

// life is what happens to a container that runs and ends, in four hundredths of a second.
func life(at time.Time, id string, exit int) []string {
	code := map[string]string{"exitCode": fmt.Sprint(exit)}
	return []string{
		event(at, id, "create", nil), event(at.Add(10*time.Millisecond), id, "start", nil),
		event(at.Add(20*time.Millisecond), id, "die", code), event(at.Add(30*time.Millisecond), id, "destroy", nil),
	}
}

// named are the events in short: "a die".
func named(events []runs.Event) (out []string) {
	for _, e := range events {
		out = append(out, strings.TrimSpace(e.ID+" "+e.Action))
	}
	return out
}

func notEnd(e runs.Event) bool { return !isEnd(e) && e.Action != runs.Seen }

func TestResumes(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	at := time.Now().Add(-time.Minute)
	_, stop := start(t, m, j)
	m.say(life(at, "a", 0)...)
	j.await(t, 1, action(runs.Destroy))
	m.hangUp() // it is connected again while b lives
	m.say(life(at.Add(time.Second), "b", 0)...)
	j.await(t, 2, action(runs.Destroy))
	stop()
	m.say(life(at.Add(2*time.Second), "c", 3)...)
	start(t, m, j)
	j.await(t, 3, action(runs.Destroy))
	want := []string{"a create", "a start", "a die", "a destroy", "b create", "b start", "b die", "b destroy", "c create", "c start", "c die", "c destroy"}
	if diff := cmp.Diff(want, named(j.all(t, notEnd))); diff != "" {
		t.Error(diff)
	}
	if last := j.all(t, action(runs.Die))[2]; last.Class != runs.Failed || *last.Exit != 3 {
		t.Errorf("c ended while nobody watched, with 3: %+v", last)
	}
}

// Events that the Engine no longer has are recorded as a gap.
func TestGaps(t *testing.T) {
	t.Parallel()
	at := time.Now().Add(-time.Minute)
	later := at.Add(10 * time.Second)
	for name, c := range map[string]struct {
		meanwhile func(m *mock)
		why       string
		since     bool
	}{
		"forgotten": {func(m *mock) {
			for i := range 300 {
				m.say(event(later.Add(time.Duration(i)*time.Millisecond), "busy", "exec_die", nil))
			}
		}, reasonForgotten, true},
		"restarted, and nothing has happened since": {func(m *mock) { m.events = nil; m.first = 0 }, reasonForgotten, true},
		"clock set back": {func(m *mock) { m.now = at.Add(-time.Hour) }, reasonClock, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, j := newMock(t), newFile(t)
			_, stop := start(t, m, j)
			m.say(life(at, "a", 0)...)
			j.await(t, 1, action(runs.Destroy))
			stop()
			m.mu.Lock()
			say := c.meanwhile
			m.mu.Unlock()
			say(m)
			_, stop = start(t, m, j)
			j.await(t, 1, action(runs.Gap))
			stop()
			gaps := j.all(t, action(runs.Gap))
			if len(gaps) != 1 || gaps[0].Why != c.why || (gaps[0].Since != nil) != c.since {
				t.Errorf("%+v", gaps)
			}
			if gaps[0].Since != nil && !gaps[0].Since.Equal(at.Add(30*time.Millisecond)) {
				t.Errorf("the gap begins at %v", gaps[0].Since)
			}
		})
	}
}

// There is no gap if unrecorded events, such as health checks, fill the Engine's history.
func TestNoGapOfProbes(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	m.memory = 1000
	at := time.Now().Add(-time.Minute)
	w, stop := start(t, m, j)
	m.say(life(at, "a", 0)...)
	for i := range 500 {
		m.say(event(at.Add(time.Duration(i+50)*time.Millisecond), "b", "exec_die", nil))
	}
	await(t, "the probes", func() bool { return w.stats.passed.Load() >= 500 })
	stop()
	m.memory = 256
	start(t, m, j)
	m.say(life(at.Add(time.Second), "c", 0)...)
	j.await(t, 2, action(runs.Destroy))
	if got := j.all(t, action(runs.Gap)); len(got) != 0 {
		t.Errorf("%+v", got)
	}
}

// Listed containers are recorded only if their status differs from the journal's.
func TestFound(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	at := time.Now().Add(-time.Minute)
	inspected := func(status string, privileged bool, exit int) string {
		return fmt.Sprintf(`{"State":{"Status":%q,"Running":%v,"ExitCode":%d},"HostConfig":{"Privileged":%v},"Image":"sha256:%064d"}`, status, status == running, exit, privileged, 7)
	}
	m.containers["old"], m.containers["new"] = inspected(running, true, 0), inspected(running, false, 0)
	m.list = `[{"Id":"old","Names":["/web"],"Image":"nginx:1","State":"running","Labels":{"x":"y"}},{"Id":"new","Names":["/c-new"],"Image":"box:1","State":"running"}]`
	m.say(life(at, "new", 0)[:2]...)
	_, stop := start(t, m, j)
	found := j.await(t, 1, action(runs.Found))
	if diff := cmp.Diff([]runs.Event{{
		At: found[0].At, Kind: runs.Watch, Action: runs.Found, ID: "old", Name: "web", Image: "nginx:1", Config: "sha256:" + strings.Repeat("0", 63) + "7", Privileged: true, Why: running,
	}}, found); diff != "" {
		t.Error(diff)
	}
	stop()

	// The Engine is restarted: one has ended meanwhile, and one is no more.
	m.events, m.first = nil, 0
	m.containers["old"] = inspected(exited, true, 3)
	m.list = `[{"Id":"old","Names":["/web"],"Image":"nginx:1","State":"exited"}]`
	_, stop = start(t, m, j)
	found = j.await(t, 3, action(runs.Found))[1:]
	stop()
	got := map[string]string{}
	for _, e := range found {
		got[e.ID] = e.Why + " " + string(e.Class)
	}
	if diff := cmp.Diff(map[string]string{"old": "exited unknown", "new": "gone "}, got); diff != "" {
		t.Error(diff)
	}
	start(t, m, j)
	m.say(end(time.Now()))
	j.await(t, 1, isEnd)
	if n := len(j.all(t, action(runs.Found))); n != 3 {
		t.Errorf("%d were found, though nothing has changed", n)
	}
}

// Neither a hanging disk nor a hanging inspection blocks the event reader.
func TestNothingStopsTheReading(t *testing.T) {
	t.Parallel()
	for name, hang := range map[string]func(m *mock, j *file, stall chan struct{}){
		"journal":    func(_ *mock, j *file, stall chan struct{}) { j.stall = stall },
		"inspection": func(m *mock, _ *file, stall chan struct{}) { m.stall = stall },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, j, stall := newMock(t), newFile(t), make(chan struct{})
			hang(m, j, stall)
			at := time.Now().Add(-time.Minute)
			w, _ := start(t, m, j)
			await(t, "a connection", w.listening.Load)
			m.say(life(at, "first", 0)...)
			for i := range 1000 { // more than an Engine remembers
				m.say(life(at.Add(time.Duration(i+1)*50*time.Millisecond), fmt.Sprint(i), 0)...)
				m.say(fmt.Sprintf(`{"Type":"volume","Action":"mount","timeNano":%d}`, at.UnixNano()+1))
				await(t, "the reading", func() bool { return w.stats.passed.Load() > int64(i) })
			}
			close(stall)
			j.await(t, 1001, action(runs.Destroy))
			if got := j.all(t, action(runs.Gap)); len(got) != 0 {
				t.Errorf("%+v", got)
			}
			for _, e := range j.all(t, action(runs.Die)) {
				if e.Class != runs.Clean {
					t.Fatalf("%+v", e)
				}
			}
		})
	}
}

// Events dropped from a full queue become a gap at the right position.
func TestFullQueue(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	j.stall = make(chan struct{})
	at := time.Now().Add(-time.Minute)
	w, _ := startWith(t, Config{Dial: m.dial, Pause: time.Millisecond, Memory: 20 << 10}, j)
	await(t, "a connection", w.listening.Load)
	for i := range 200 {
		m.say(life(at.Add(time.Duration(i)*100*time.Millisecond), fmt.Sprint(i), 0)...)
	}
	m.say("{", "{") // nothing, which is counted
	await(t, "the reading", func() bool { return w.stats.broken.Load() == 2 })
	close(j.stall)
	gaps := j.await(t, 1, action(runs.Gap))
	m.say(end(time.Now()))
	j.await(t, 1, isEnd)
	var last time.Time
	for _, e := range j.all(t, func(e runs.Event) bool { return e.Kind != runs.Watch || e.Action == runs.Gap }) {
		if e.At.Before(last) {
			t.Errorf("%+v is not in its place", e)
		}
		last = e.At
	}
	for _, g := range gaps { // another one where the writing began while more came
		if g.Why != reasonFull || !g.Since.Before(g.At) {
			t.Errorf("%+v", g)
		}
	}
}

func TestFullDisk(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	tries := 0
	j.fail = func() error {
		if tries++; tries < 4 {
			return errors.New("no space left on device")
		}
		return nil
	}
	start(t, m, j)
	m.say(life(time.Now(), "a", 0)...)
	if diff := cmp.Diff([]string{"a create", "a start", "a die", "a destroy"}, named(j.await(t, 4, notEnd))); diff != "" {
		t.Error(diff)
	}
}

// The watcher retries until an Engine is available, then records its events.
func TestNoEngine(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	tries := 0
	dial := func() (func(context.Context) (net.Conn, error), error) {
		switch tries++; tries {
		case 1:
			return nil, errors.New("nowhere")
		case 2:
			return func(context.Context) (net.Conn, error) { return nil, os.ErrPermission }, nil
		}
		return m.dial()
	}
	startWith(t, Config{Dial: dial, Pause: time.Millisecond}, j)
	m.say(end(time.Now()))
	j.await(t, 1, isEnd)
	for _, asked := range m.asked {
		if !strings.HasPrefix(asked, "GET ") {
			t.Error("it asked ", asked)
		}
	}
	if !strings.Contains(hintFor(fmt.Errorf("x: %w", os.ErrPermission)), "group docker") {
		t.Error("no hint for who may not")
	}
}

// Malformed, unknown and huge events are skipped without ending the stream.
func TestOddLines(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	at := time.Now()
	w, _ := start(t, m, j)
	await(t, "a connection", w.listening.Load) // lines without a recent time are not replayed
	label := map[string]string{"password": strings.Repeat(`"\`, 4<<20)}
	m.say("", "{}", `{"Type":"container"`, "<html>", `"x"`, strings.Repeat("[", 1000),
		`{"Type":"unheard","Action":"of","timeNano":5}`, event(at, "a", "create", label), event(at.Add(1), "a", "new-fashion", nil), end(at.Add(2)))
	j.await(t, 1, isEnd)
	if diff := cmp.Diff([]string{"a create"}, named(j.all(t, notEnd))); diff != "" {
		t.Error(diff)
	}
	if s := w.Stats(); s.Malformed != 5 || s.Passed != 2 {
		t.Errorf("%+v", s)
	}
}

// Labels cannot disguise a failed exit.
func TestLabelsOverwrite(t *testing.T) {
	t.Parallel()
	at := time.Now()
	lie := map[string]string{"exitCode": "0"}
	signal := map[string]string{"signal": "9"}
	with := func(a, b map[string]string) map[string]string {
		c := map[string]string{}
		for _, m := range []map[string]string{a, b} {
			for k, v := range m {
				c[k] = v
			}
		}
		return c
	}
	for name, c := range map[string]struct {
		inspected string
		events    []string
		want      runs.Class
	}{
		"exit code, in time": {
			fmt.Sprintf(`{"State":{"Status":"exited","ExitCode":3,"StartedAt":%q},"Config":{"Labels":{"exitCode":"0"}}}`, at.UTC().Format(time.RFC3339Nano)),
			[]string{event(at, "a", "start", lie), event(at.Add(1), "a", "die", lie)}, runs.Failed,
		},
		"exit code, too late":                       {"", []string{event(at, "a", "start", lie), event(at.Add(1), "a", "die", lie)}, runs.Unknown},
		"exit code, and only its end was seen":      {"", []string{event(at.Add(1), "a", "die", lie), event(at.Add(2), "a", "destroy", lie)}, runs.Unknown},
		"none, and only its end was seen":           {"", []string{event(at.Add(1), "a", "die", lie), event(at.Add(2), "a", "destroy", nil)}, runs.Clean},
		"signal of a reload that looks like a kill": {"", []string{event(at, "a", "start", signal), event(at.Add(1), "a", "kill", signal), event(at.Add(2), "a", "die", with(signal, map[string]string{"exitCode": "1"}))}, runs.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, j := newMock(t), newFile(t)
			if c.inspected != "" {
				m.containers["a"] = c.inspected
			}
			m.say(c.events...)
			start(t, m, j)
			if got := j.await(t, 1, action(runs.Die))[0]; got.Class != c.want {
				t.Errorf("%q, want %q: %+v", got.Class, c.want, got)
			}
		})
	}
}

// An image's STOPSIGNAL counts as a deliberate stop.
func TestStopSignal(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{"SIGQUIT": 3, "quit": 3, "3": 3, "SIGRTMIN+3": 37, "RTMAX-1": 63, "SIGTERM+1": 0, "x": 0, "": 0, "-1": 0, "999": 0} {
		if got := signalNumber(text); got != want {
			t.Errorf("%s: %d, want %d", text, got, want)
		}
	}
	m, j := newMock(t), newFile(t)
	m.containers["a"] = `{"State":{"Status":"running","Running":true},"Config":{"StopSignal":"SIGQUIT"}}`
	at := time.Now()
	m.say(event(at, "a", "start", nil), event(at.Add(1), "a", "kill", map[string]string{"signal": "1"}),
		event(at.Add(2), "a", "kill", map[string]string{"signal": "3"}), event(at.Add(3), "a", "die", map[string]string{"exitCode": "1"}))
	start(t, m, j)
	last := j.await(t, 4, notEnd)
	if diff := cmp.Diff([]string{"a start", "a signal", "a kill", "a die"}, named(last)); diff != "" || last[3].Class != runs.Stopped {
		t.Error(diff, last[3].Class)
	}
}

// The journal contains no environment variables, labels or arguments.
func TestNoSecrets(t *testing.T) {
	t.Parallel()
	const secret = "hunter2"
	m, j := newMock(t), newFile(t)
	labels := map[string]string{"team": secret, secret: "x", "execID": secret, "signal": secret, "exitCode": secret}
	m.containers["a"] = fmt.Sprintf(`{"Path":%q,"Args":[%[1]q],"State":{"Status":"created","ExitCode":127,"Error":%[1]q},"Config":{"Env":[%[1]q],"Cmd":[%[1]q],"Labels":{"x":%[1]q},"Healthcheck":{"Test":["CMD",%[1]q]}}}`, secret)
	at := time.Now()
	var lines []string
	for i, action := range []string{
		"create", "start", "exec_create: /bin/sh -c " + secret, "exec_start: /bin/sh -c " + secret, "exec_die", "kill", "health_status: " + secret,
		"die", secret, "update", "rename", "destroy",
	} {
		lines = append(lines, event(at.Add(time.Duration(i)), "a", action, labels))
	}
	m.list = fmt.Sprintf(`[{"Id":"b","Names":["/b"],"Command":%q,"Labels":{"x":%[1]q},"State":"running"}]`, secret)
	m.say(lines...)
	start(t, m, j)
	j.await(t, 1, action(runs.Found))
	b, err := json.Marshal(j.all(t, func(runs.Event) bool { return true }))
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(b), secret) || !strings.Contains(string(b), `"program":"sh"`) {
		t.Errorf("%s", b)
	}
}

// Pull and container events carry the image's config and manifest digests.
func TestDigests(t *testing.T) {
	t.Parallel()
	sum := func(n int) string { return fmt.Sprintf("sha256:%064d", n) }
	repos := fmt.Sprintf(`"RepoDigests":["mirror.example/app@%s","shop.example:5000/app@%s"]`, sum(2), sum(3))
	for name, c := range map[string]struct{ said, config, digest string }{
		"kept taken apart":   {fmt.Sprintf(`{"Id":%q,%s}`, sum(1), repos), sum(1), sum(3)},
		"podman":             {fmt.Sprintf(`{"Id":"%064d",%s}`, 1, repos), sum(1), sum(3)},
		"kept by containerd": {fmt.Sprintf(`{"Id":%q,%s}`, sum(3), repos), "", sum(3)},
		"loaded":             {fmt.Sprintf(`{"Id":%q,"RepoDigests":[]}`, sum(1)), sum(1), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const ref = "shop.example:5000/app:1"
			m, j := newMock(t), newFile(t)
			m.images = map[string]string{ref: c.said, sum(9): c.said}
			m.containers["a"] = fmt.Sprintf(`{"State":{"Status":"running","Running":true},"Image":%q}`, sum(9))
			w, _ := start(t, m, j)
			await(t, "a connection", w.listening.Load)
			at := time.Now().Add(2 * time.Second) // after the connection, also by a clock of seconds
			m.say(fmt.Sprintf(`{"Type":"image","Action":"pull","Actor":{"ID":%q,"Attributes":{"name":"shop.example:5000/app"}},"timeNano":%d}`, ref, at.UnixNano()),
				event(at.Add(1), "a", "start", map[string]string{"image": ref}))
			for _, e := range j.await(t, 2, action(runs.Pull, runs.Start)) {
				if e.Config != c.config || e.Digest != c.digest || e.Action == runs.Pull && e.Name != ref {
					t.Errorf("%+v", e)
				}
			}
		})
	}
}
