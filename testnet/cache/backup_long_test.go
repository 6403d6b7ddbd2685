//go:build long

package cache

import (
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestBackupHasPinsThatTheRegistryLacks(t *testing.T) {
	tests := []struct {
		name     string
		change   func(r *world.Registry, pinned *world.Image) (undo func())
		isInside bool
	}{
		{"unchanged", func(*world.Registry, *world.Image) func() { return func() {} }, false},
		{"moved", func(r *world.Registry, pinned *world.Image) func() {
			r.Push(pinned.Name, 1001)
			return func() {}
		}, false},
		{"moved and collected", func(r *world.Registry, pinned *world.Image) func() {
			r.Push(pinned.Name, 1001)
			return r.Refuse("the old image", http.StatusNotFound, func(req *http.Request) bool {
				return strings.HasSuffix(req.URL.Path, pinned.Root.Digest.String())
			})
		}, true},
		{"platform collected", func(r *world.Registry, _ *world.Image) func() {
			return r.Refuse("untagged manifests", http.StatusNotFound, func(req *http.Request) bool {
				return strings.Contains(req.URL.Path, "/manifests/sha256:")
			})
		}, true},
		{"layer collected", func(r *world.Registry, _ *world.Image) func() {
			return r.Refuse("layers", http.StatusNotFound, func(req *http.Request) bool {
				return strings.Contains(req.URL.Path, "/blobs/")
			})
		}, true},
		{"failing", func(r *world.Registry, _ *world.Image) func() { return r.Fail(http.StatusBadGateway) }, true},
		{"silent", func(r *world.Registry, _ *world.Image) func() { return r.Silence() }, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newTeam(t)
				m, registry := x.server, x.w.Registry
				spec := testnet.Image{Layers: []int64{1000}, Platforms: []string{"linux/" + runtime.GOARCH}}
				pinned := registry.PushImage("org/app:1", spec)
				x.must(m.API().Pin(t.Context(), api.PinRequest{Target: pinned.Name}, nil))
				defer tt.change(registry, pinned)()
				if s := x.replaceByBackup(m); (s.Files > 0) != tt.isInside {
					t.Errorf("the backup has %d files, want the image in it: %t", s.Files, tt.isInside)
				}
				if !m.Has(pinned) {
					t.Error("the restored node lacks its pin")
				}
			})
		})
	}
}
