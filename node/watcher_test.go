package node

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// With WatchDocker set, the Docker Engine's events are recorded in the journal.
func TestWatchDocker(t *testing.T) {
	said := fmt.Sprintf(`{"Type":"image","Action":"tag","Actor":{"ID":"sha256:00","Attributes":{"name":"box:1"}},"timeNano":%d}`+"\n", time.Now().UnixNano())
	docker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/events":
			fmt.Fprint(w, said)
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		case "/containers/json":
			fmt.Fprint(w, "[]")
		}
	}))
	defer docker.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+strings.TrimPrefix(docker.URL, "http://"))
	for _, on := range []bool{true, false} {
		cfg := Loopback(t.TempDir())
		cfg.WatchDocker, cfg.WorkBits = on, -1
		n, err := New(cfg, slog.New(slog.NewTextHandler(t.Output(), nil)))
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		done := make(chan struct{})
		go func() { defer close(done); _ = n.Run(ctx) }()
		if grown := n.Primary().Journal.Grown(); on && n.Primary().Journal.Size() == 0 {
			<-grown
		}
		var got []string
		err = n.Primary().Journal.Read(ctx, 0, func(_ uint64, e runs.Event) error {
			got = append(got, e.Action+" "+e.Name)
			return nil
		})
		if want := map[bool]string{true: "[tag box:1]", false: "[]"}[on]; err != nil || fmt.Sprint(got) != want {
			t.Errorf("the journal has %q, %v; want %s", got, err, want)
		}
		cancel()
		<-done
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}
}
