package watch

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// recordSteps sends one event for each of the comma-separated steps, and returns the journal. It then restarts the
// watcher, so that all events arrive twice. line turns the words of a step into an event.
func recordSteps(t *testing.T, m *mock, steps string, line func(at time.Time, words []string) string) *file {
	t.Helper()
	j := newFile(t)
	m.now = time.Now().Add(time.Hour).Truncate(time.Second)
	at := m.now.Add(time.Second)
	for step := range strings.SplitSeq(steps, ",") {
		at = at.Add(time.Millisecond)
		m.say(line(at, strings.Fields(step)))
	}
	for n := range 2 {
		at = at.Add(time.Millisecond)
		m.say(end(at))
		_, stop := start(t, m, j)
		j.await(t, n+1, isEnd)
		stop()
	}
	return j
}

// actorEvent returns an event of an image or a network. A network's event concerns the container "c".
func actorEvent(at time.Time, kind, action, id, name string) string {
	const format = `{"Type":%q,"Action":%q,"Actor":{"ID":%q,"Attributes":{"name":%q,"container":"c"}},"timeNano":%d}`
	return fmt.Sprintf(format, kind, action, id, name, at.UnixNano())
}

func TestStartFailures(t *testing.T) {
	t.Parallel()
	const (
		failed  = `{"State":{"ExitCode":127,"Error":"no such file"},"NetworkSettings":{"Networks":{"a":{},"b":{}}}}`
		fine    = `{"State":{}}`
		removed = ""
	)
	for name, tt := range map[string]struct {
		steps, inspected string
		want             int
	}{
		"Docker 20":          {"create, connect a, connect b, disconnect a, disconnect b", failed, 1},
		"Docker 28":          {"create, disconnect a", failed, 1},
		"two networks":       {"create, disconnect a, disconnect b", failed, 1},
		"two attempts":       {"create, disconnect a, disconnect b, disconnect b, disconnect a", failed, 2},
		"second start":       {"create, connect a, start, disconnect a, die, disconnect a", failed, 1},
		"--rm":               {"create, disconnect a, destroy", removed, 1},
		"ran with --rm":      {"create, connect a, start, disconnect a, die, destroy", removed, 0},
		"late disconnect":    {"create, connect a, start, die, disconnect a, destroy", removed, 0},
		"by hand":            {"create, disconnect a", fine, 0},
		"by hand afterwards": {"create, disconnect x, disconnect x", failed, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMock(t)
			if tt.inspected != removed {
				m.containers["c"] = tt.inspected
			}
			j := recordSteps(t, m, tt.steps, func(at time.Time, words []string) string {
				if len(words) == 1 {
					return event(at, "c", words[0], nil)
				}
				return actorEvent(at, "network", words[0], words[1], words[1])
			})
			if got := j.all(t, action(runs.StartFailed)); len(got) != tt.want {
				t.Errorf("want %d failures: %+v", tt.want, got)
			}
		})
	}
}

func TestPodmanImageEvents(t *testing.T) {
	t.Parallel()
	// Only image 1 can still be inspected. "-" is an event without an ID.
	ids := map[string]string{"1": strings.Repeat("1", 64), "2": strings.Repeat("2", 64)}
	image := `{"Id":"sha256:` + ids["1"] + `","RepoTags":["a.io/app:latest"]}`
	for name, tt := range map[string]struct{ listed, steps, want string }{
		"runs":           {"", "pull 1 a.io/app, pull 1 app, pull 1 1111, pull 1 app@sha256:0", "a.io/app:latest"},
		"short name":     {"", "pull 1 app", "a.io/app:latest"},
		"without IDs":    {"", "pull - app, pull - app", "a.io/app:latest"},
		"transport":      {"", "pull 2 docker://a.io/x:1, pull 2 x:1", "a.io/x:1"},
		"Docker Hub":     {"", "pull 2 docker.io/x:1, pull 2 docker.io/library/x:1", "docker.io/x:1"},
		"moving tag":     {"", "pull 1 x:1, pull 2 x:1, pull 1 x:1", "x:1 x:1 x:1"},
		"other registry": {"", "pull 2 b.io/a.io/x:1, pull 2 a.io/x:1", "b.io/a.io/x:1 a.io/x:1"},
		"removed":        {"", "pull 2 x:1, pull 2 x:1, remove 2 x:1, pull 2 x:1, remove 2 x:1", "x:1 x:1"},
		"untagged":       {"", "pull 2 x:1, untag 2 x:1, pull 2 x:1", "x:1 x:1"},
		"tagged":         {"", "tag 2 a.io/x:1, pull 2 a.io/x:1", ""},
		"built":          {"", "pull 2 localhost/x:1", ""},
		"loaded":         {"", "loadfromarchive 1 /app.tar, pull 1 app", ""},
		"there before":   {"[" + image + "]", "pull 1 app", ""},
		"cannot list":    {"forbidden", "pull 2 x:1, pull 2 x:1", "x:1"},
		"pushes":         {"", "push 1 docker://b.io/x:1, push 1 b.io/x:1", "b.io/x:1 b.io/x:1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMock(t)
			m.server, m.imageList = "Libpod/5.8.0", cmp.Or(tt.listed, "[]")
			m.images = map[string]string{ids["1"]: image, "app": image}
			j := recordSteps(t, m, tt.steps, func(at time.Time, words []string) string {
				return actorEvent(at, "image", words[0], ids[words[1]], words[2])
			})
			var names []string
			for _, e := range j.all(t, action(runs.Pull, runs.Push)) {
				names = append(names, e.Name)
			}
			if got := strings.Join(names, " "); got != tt.want {
				t.Errorf("recorded %q, want %q", got, tt.want)
			}
		})
	}
}
