package watch

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/reputation/runs"
)

// state is what an inspection said of a container after it had ended.
type state struct {
	Status    string
	OOMKilled bool
	ExitCode  int
	Error     string
	StartedAt time.Time
}

// Exits in recorded Docker and podman event streams are classified correctly.
func TestRecorded(t *testing.T) {
	t.Parallel()
	b, err := os.ReadFile("testdata/recorded/index.json")
	if err != nil {
		t.Fatal(err)
	}
	var index struct {
		Files []struct {
			File, Class string
			State       *state
		}
	}
	if err := json.Unmarshal(b, &index); err != nil {
		t.Fatal(err)
	}
	// What the index says in its own words.
	classes := map[string][]runs.Class{
		"failed, 5 deaths in one incident": {runs.Failed, runs.Failed, runs.Failed, runs.Failed, runs.Failed},
		"degraded, then stopped":           {runs.Stopped, runs.Stopped},
		"nothing ran":                      nil,
		"":                                 nil,
	}
	for _, f := range index.Files {
		t.Run(f.File, func(t *testing.T) {
			t.Parallel()
			want, ok := classes[f.Class]
			if !ok {
				want = []runs.Class{runs.Class(f.Class)}
			}
			if f.File == "podman-4.3.json" {
				want = []runs.Class{runs.Failed, runs.Failed}
			}
			events := replay(t, f.File, f.State, "")
			var got []runs.Class
			for _, e := range events {
				if e.Class != "" {
					got = append(got, e.Class)
				}
				if e.Class != "" && f.State != nil && (e.Exit == nil || *e.Exit != f.State.ExitCode) {
					t.Errorf("exit code %v, want %d", e.Exit, f.State.ExitCode)
				}
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// replay has a watcher hear a recorded stream, and tells what it kept.
func replay(t *testing.T, name string, s *state, inspected string) []runs.Event {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata/recorded", name))
	if err != nil {
		t.Fatal(err)
	}
	m, j := newMock(t), newFile(t)
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	last := time.Unix(0, atOf(lines[len(lines)-1]))
	for _, line := range lines {
		var e struct {
			Type, Action string
			Actor        struct{ ID string }
		}
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatal(err)
		}
		if inspected != "" {
			m.containers[e.Actor.ID] = inspected
		}
		if s == nil || e.Type != "container" {
			continue
		}
		if e.Action == "start" {
			s.StartedAt = time.Unix(0, atOf(line)).UTC()
		}
		b, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		m.containers[e.Actor.ID] = fmt.Sprintf(`{"Id":%q,"State":%s}`, e.Actor.ID, b)
	}
	m.now = last.Add(2 * time.Second)
	m.say(append(lines, end(last.Add(time.Second)))...)
	start(t, m, j)
	j.await(t, 1, isEnd)
	return j.all(t, func(e runs.Event) bool { return !isEnd(e) })
}

// TestRecordedLife: pauses, execs and health checks, of which only changes are kept.
func TestRecordedLife(t *testing.T) {
	t.Parallel()
	var got []string
	inspected := `{"State":{"Status":"running","Running":true,"StartedAt":"2026-12-20T07:00:00Z"},"HostConfig":{"Privileged":true},` +
		`"Config":{"Env":["PASS=hunter2"],"Healthcheck":{"Test":["CMD-SHELL","test -e /tmp/ok"]},"Labels":{"team":"blue"}}}`
	for _, e := range replay(t, "health-exec-pause-restart.json", nil, inspected) {
		line := e.Action
		for _, more := range []string{e.Program, e.Health, string(e.Class)} {
			if more != "" {
				line += " " + more
			}
		}
		got = append(got, line)
	}
	b, err := os.ReadFile("testdata/life.txt")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(strings.Split(strings.TrimSpace(string(b)), "\n"), got); diff != "" {
		t.Error(diff)
	}
}
