package mounts

import (
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/snapshotter"
)

func TestAdmit(t *testing.T) {
	t.Parallel()
	whole, broken := api.Mount{Whole: true}, api.Mount{Broken: "false"}
	for name, tt := range map[string]struct {
		layer                     layer
		mapped, unpacking, isOld  bool
		admitted, fails, recorded bool
	}{
		"unverified":       {layer: layer{mounted: true}, admitted: true, recorded: true},
		"held":             {layer: layer{mounted: true, Holds: []string{"top"}}},
		"held, verified":   {layer: layer{mounted: true, Holds: []string{"top"}, Mount: whole}, admitted: true},
		"unpacking":        {layer: layer{mounted: true}, unpacking: true},
		"inexact":          {layer: layer{mounted: true, Mount: whole, Inexact: true}, admitted: true},
		"inherits inexact": {layer: layer{mounted: true, Mount: whole, Inexact: true}, unpacking: true},
		"earlier release":  {layer: layer{mounted: true}, isOld: true},
		"user namespace":   {layer: layer{mounted: true, Mount: whole}, mapped: true},
		"being repaired":   {layer: layer{Mount: broken, Blob: "."}},
		"beyond repair":    {layer: layer{Mount: broken, Blob: ".", settleErr: snapshotter.ErrWrongDiffID}, fails: true},
		"never completed":  {layer: layer{Mount: broken}, fails: true},
	} {
		l := &tt.layer
		l.ID, l.Nested, l.Namespaces = "id", true, []string{"moby"}
		if !tt.isOld {
			l.Slot = 1
		}
		s := &service{Config: Config{Dir: t.TempDir()}, layers: map[string]*layer{l.ID: l}}
		s.state, s.complete = &stateFile{dir: s.Dir, planned: records{}}, &completeLayers{}
		other := &layer{Mount: api.Mount{ID: "other", Whole: true}, Nested: true, Slot: 2, mounted: true}
		s.layers[other.ID] = other
		use := snapshotter.Use{Name: "moby/c", Chains: []string{"top"}, Mapped: tt.mapped, Unpacking: tt.unpacking}
		ok, err := s.Admit([]string{l.filesDir(s.Dir), other.filesDir(s.Dir)}, use)
		if ok != tt.admitted || (err != nil) != tt.fails || slices.Contains(l.Users, "container moby/c") != tt.recorded {
			t.Errorf("%s: Admit = %t, %v; users: %q", name, ok, err, l.Users)
		}
	}
}
