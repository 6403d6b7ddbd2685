package mounts

import (
	"context"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// A layer must not appear in podman's store once podman may be pulling it.
func TestLateLayerStaysHidden(t *testing.T) {
	t.Parallel()
	for _, left := range []time.Duration{time.Hour, -time.Second} {
		s := &service{Config: Config{Dir: t.TempDir()}, log: slog.New(slog.DiscardHandler), layers: map[string]*layer{}}
		s.state = &stateFile{dir: s.Dir, planned: records{}}
		if err := MakeStore(s.Dir); err != nil {
			t.Fatal(err)
		}
		d := digest.FromString("layer")
		m := api.Mount{ID: d.Encoded(), Digest: d.String(), Size: 1, Offered: 1, Expires: time.Now().Add(left)}
		l := s.track(m)
		l.mounted, l.hiddenAt = true, time.Now()
		s.reconcile(t.Context(), api.MountsPlan{Version: 1, Mounts: []api.Mount{m}})
		if _, err := os.Lstat(layerDir(s.Dir, m.ID)); (err == nil) != (left > 0) {
			t.Errorf("with %v left, looking for the layer gives %v", left, err)
		}
	}
}

// A layer of containerd loses its grace period once no request is about to link to it.
func TestGraces(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, l := &service{}, &layer{Mount: api.Mount{Offered: 1}}
		want := func(when string, want time.Duration) {
			synctest.Wait()
			if got, _ := l.graces(time.Minute); got != want {
				t.Errorf("%s: %v, want %v", when, got, want)
			}
		}
		want("offered", time.Minute)
		request, end := context.WithCancel(t.Context())
		l.Namespaces = []string{"moby"}
		s.keepDuring(request, l)
		want("during the request", time.Minute)
		end()
		want("after it", 0)
		l.Offered++
		want("offered again", time.Minute)
	})
}
