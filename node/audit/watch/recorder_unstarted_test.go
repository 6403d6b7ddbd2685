package watch

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// A failed start that causes no event is recorded once, even across a restart of the watcher.
func TestSilentStartFailures(t *testing.T) {
	t.Parallel()
	for server, tt := range map[string]struct {
		inspected string
		want      runs.Class
	}{
		"Docker": {`{"State":{"ExitCode":127,"Error":"x"},"HostConfig":{"NetworkMode":"container:a"}}`, runs.NotStarted},
		"Libpod": {`{"State":{"Error":"x","StartedAt":"0001-01-01T00:00:00Z"}}`, runs.Unknown},
	} {
		t.Run(server, func(t *testing.T) {
			t.Parallel()
			m, j := newMock(t), newFile(t)
			m.server, m.list = server+"/5", "forbidden"
			m.containers = map[string]string{
				"first":   tt.inspected,
				"second":  tt.inspected,
				"waiting": `{"State":{},"HostConfig":{"NetworkMode":"container:a"}}`,
				"ran":     `{"State":{"Error":"x","StartedAt":"2020-01-01T00:00:00Z"}}`,
			}
			m.say(event(time.Now(), "waiting", "create", nil), event(time.Now(), "ran", "create", nil))
			for _, id := range []string{"first", "second"} {
				m.say(event(time.Now(), id, "create", nil))
				_, stop := start(t, m, j)
				j.await(t, 1, func(e runs.Event) bool { return e.ID == id && e.Class == tt.want })
				stop()
			}
			if got := j.all(t, action(runs.StartFailed, runs.Gap)); len(got) != 2 {
				t.Errorf("want two failures and no gap: %+v", got)
			}
		})
	}
}
