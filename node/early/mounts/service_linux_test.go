package mounts

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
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

// plannedNode requests one layer, and passes on the service's report about it.
type plannedNode struct {
	Node
	layer  api.Mount
	report func(api.MountState)
}

func (n plannedNode) SyncMounts(ctx context.Context, r api.MountsReport) (api.MountsPlan, error) {
	if len(r.Mounts) == 0 {
		return api.MountsPlan{Version: 1, Mounts: []api.Mount{n.layer}}, nil
	}
	n.report(r.Mounts[0])
	<-ctx.Done()
	return api.MountsPlan{}, ctx.Err()
}

func (plannedNode) MountSource(context.Context, string) (api.MountSource, error) {
	return api.MountSource{}, errors.New("the service has tried to mount the layer")
}

func TestFailedCheckMountsNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", "missing") // fails the check for root too
	ctx, stop := context.WithCancel(t.Context())
	d, reports := digest.FromString("layer"), make(chan api.MountState, 1)
	node := plannedNode{
		layer:  api.Mount{ID: d.Encoded(), Digest: d.String(), Size: 1, Offered: 1},
		report: func(m api.MountState) { reports <- m; stop() },
	}
	cfg := Config{Dir: "state", Podman: "podman", Containerd: "containerd.sock", Listen: "snapshotter.sock"}
	if err := Run(ctx, node, cfg, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	if got := <-reports; got.State != api.MountFailed || !strings.Contains(got.Why, ErrCannot.Error()) {
		t.Errorf("got %+v, want the error of the check", got)
	}
}
