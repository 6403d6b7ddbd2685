package watch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/reputation/runs"
)

// Deliberate exits are neither successes nor failures: Ctrl-C, a closed terminal, or leaving a shell after a failed
// command.
func TestDeliberateExits(t *testing.T) {
	t.Parallel()
	const terminal = `"Tty":true,"OpenStdin":true`
	for name, c := range map[string]struct {
		config, signal string
		exit           int
		want           runs.Class
	}{
		"Ctrl-C":                           {"", "2", 130, runs.Stopped},
		"Ctrl-C, which the program caught": {"", "2", 1, runs.Stopped},
		"Ctrl-C at its terminal":           {terminal, "", 130, runs.Stopped},
		"closed window":                    {"", "1", 129, runs.Stopped},
		"reloaded, and failed later":       {"", "1", 1, runs.Failed},
		"left a shell":                     {terminal, "", 127, runs.Stopped},
		"left a shell after all was well":  {terminal, "", 0, runs.Clean},
		"crashed at its terminal":          {terminal, "", 139, runs.Crash},
		"a terminal that nobody types at":  {`"Tty":true`, "", 127, runs.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, j := newMock(t), newFile(t)
			at := time.Now()
			m.containers["a"] = fmt.Sprintf(`{"State":{"Status":"exited","ExitCode":%d,"StartedAt":%q},"Config":{%s}}`, c.exit, at.UTC().Format(time.RFC3339Nano), c.config)
			m.say(event(at, "a", "start", nil))
			if c.signal != "" {
				m.say(event(at.Add(1), "a", "kill", map[string]string{"signal": c.signal}))
			}
			m.say(event(at.Add(2), "a", "die", map[string]string{"exitCode": fmt.Sprint(c.exit)}))
			start(t, m, j)
			if got := j.await(t, 1, action(runs.Die))[0]; got.Class != c.want {
				t.Errorf("%q, want %q", got.Class, c.want)
			}
		})
	}
}

// A container that is removed just after it was listed is not found running.
func TestRemovedAfterItWasListed(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	at := time.Now()
	m.list = `[{"Id":"a","Names":["/a"],"State":"running"},{"Id":"b","Names":["/b"],"State":"running"}]`
	m.say(life(at, "a", 0)[:2]...)
	start(t, m, j)
	await(t, "the list", func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		return slices.Contains(m.asked, "GET /containers/json")
	})
	m.say(life(at, "a", 0)[2:]...)
	j.await(t, 1, func(e runs.Event) bool { return e.Action == runs.Found && e.ID == "b" })
	m.say(end(time.Now()))
	j.await(t, 1, isEnd)
	if got := j.all(t, func(e runs.Event) bool { return e.Action == runs.Found && e.ID == "a" }); len(got) != 0 {
		t.Errorf("%+v", got)
	}
}

// The container cache stays bounded.
func TestContainerCacheEvictsOldest(t *testing.T) {
	t.Parallel()
	cs := newContainerCache()
	for i := range maxContainers + 1 {
		cs.get(fmt.Sprint(i))
	}
	_, hasOldest := cs.byID.Peek("0")
	if n := cs.byID.Len(); n != maxContainers || hasOldest {
		t.Errorf("%d are left of %d", n, maxContainers)
	}
}

// A rename event records the previous name.
func TestRenamed(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	at := time.Now()
	m.say(event(at, "a", "create", nil), strings.Replace(event(at.Add(1), "a", "rename", nil), "c-a", "web", 1))
	start(t, m, j)
	if got := j.await(t, 1, action(runs.Rename))[0]; got.Name != "web" || got.Why != runs.WasCalled+"c-a" {
		t.Errorf("%+v", got)
	}
}

// If the clock is set back while the node is down, the missed events are still recorded once.
func TestClockSetBackWhileDown(t *testing.T) {
	t.Parallel()
	m, j := newMock(t), newFile(t)
	at := time.Now().Add(-time.Minute)
	_, stop := start(t, m, j)
	m.say(life(at, "a", 0)...)
	m.say(event(at.AddDate(2, 0, 0), "ahead", "create", nil))
	j.await(t, 2, action(runs.Create))
	stop()
	m.say(life(at.Add(time.Second), "b", 0)...)
	start(t, m, j)
	j.await(t, 2, action(runs.Destroy))
	want := []string{"a create", "a start", "a die", "a destroy", "ahead create", "b create", "b start", "b die", "b destroy"}
	if diff := cmp.Diff(want, named(j.all(t, func(e runs.Event) bool { return e.Kind == runs.Container }))); diff != "" {
		t.Error(diff)
	}
}
