package mounts

import (
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// A layer must not appear in podman's store once podman may be pulling it.
func TestLateLayerStaysHidden(t *testing.T) {
	t.Parallel()
	for _, left := range []time.Duration{time.Hour, -time.Second} {
		s := &service{Config: Config{Dir: t.TempDir()}, log: slog.New(slog.DiscardHandler), layers: map[string]*layer{}}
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
