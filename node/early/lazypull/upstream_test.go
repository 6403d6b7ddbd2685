package lazypull

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/identity"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// addLayer adds a gzip layer with one file of random bytes, and gives it to some nodes.
func (f *fixture) addLayer(pieces int, holders ...*testNode) testLayer {
	content := make([]byte, pieces*pieceSize)
	_, _ = rand.NewChaCha8([32]byte{byte(len(f.others))}).Read(content)
	l := layerWith(f.t, fmt.Sprint("file", len(f.others)), content)
	l.blob = gzipped(f.t, l.tar)
	f.others = append(f.others, l)
	for _, n := range holders {
		n.put(image.MediaTypeDockerLayer, l.blob)
	}
	return l
}

// pullEach pulls an image as containerd does. It returns an E for each layer that is mounted, and a dot for the others.
func (n *testNode) pullEach(name string, layers ...testLayer) (got string) {
	must(n.f.t, n.pullLayers(name, layers...))
	var diffIDs []digest.Digest
	for _, l := range layers {
		diffIDs = append(diffIDs, l.diffID())
		if _, err := n.starter.MountChain(n.f.t.Context(), api.ChainRequest{Chain: identity.ChainID(diffIDs).String()}); err == nil {
			got += "E"
		} else {
			got += "."
		}
	}
	return got
}

func TestEachLayerDecides(t *testing.T) {
	t.Parallel()
	// Layers, lowest first: members a or b have it; only the registry has it (r), which hangs (h); it arrives
	// for another client's login (w). Capitals are large.
	for name, tt := range map[string]struct{ layers, want, why string }{
		"one member":             {"Aa", "EE", ""},
		"two members":            {"ABa", "EEE", ""},
		"new top layer":          {"ABr", "EE.", "1 of 3 layers: no member"},
		"new layers and a small": {"ARa", "E.E", "1 of 3 layers: no member"},
		"new layer in between":   {"ArB", "EEE", ""},
		"new base":               {"rA", "EE", ""},
		"slow layer in between":  {"AhB", "E.E", "1 of 3 layers: no member"},
		"private layer":          {"AwB", "E.E", "1 of 3 layers: no member"},
		"only a small layer":     {"Ra", "..", "no member"},
		"nothing":                {"Rr", "..", "no member"},
	} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			f.inSite().holders = 2
			n := f.start()
			n.starter.minMissing = pieceSize
			holders := map[rune][]*testNode{'a': f.nodes[:1], 'b': f.nodes[1:2]}
			for _, c := range tt.layers {
				pieces := 0
				if unicode.IsUpper(c) {
					pieces = 2
				}
				blob := digest.FromBytes(f.addLayer(pieces, holders[unicode.ToLower(c)]...).blob)
				if strings.ContainsRune("rRw", c) {
					f.inRegistry = append(f.inRegistry, blob)
				}
				if c == 'w' {
					f.withheld = blob
				}
			}
			got := n.pullEach("r.example/app", f.others...)
			synctest.Wait() // for the ordinary layers
			all := n.starter.Fetches()
			if why := all[0].Why + all[0].Omitted; got != tt.want || len(all) != 1 || !strings.Contains(why, tt.why) ||
				tt.why == "" && why != "" {
				t.Errorf("layers = %s, want %s and %q; fetches: %+v", got, tt.want, tt.why, all)
			}
		})
	}
}

func TestImagesShareReadOrders(t *testing.T) {
	t.Parallel()
	runCase(t, "same base", func(t *testing.T, f *fixture) {
		f.inSite().layer.blob = f.layer.tar
		first := f.start()
		top := f.addLayer(1, f.nodes[0])
		first.pullEach("r.example/one", f.layer)
		first.report(api.MountsReport{Read: []api.PieceRequest{{Digest: f.layer.diffID().String(), Piece: 1}}})
		first.finishFetch(nil)
		advance(time.Second)
		first.restart()
		first.holder = true

		next := f.addNode()
		next.pullEach("r.example/two", f.layer, top)
		synctest.Wait()
		c := next.starter.pending[f.layer.diffID()]
		if next.starter.hasPiece(c, 0) || !next.starter.hasPiece(c, 1) {
			t.Errorf("fetched ahead: %v, want piece 1", c.written)
		}
	})
}

func TestReasonWithoutSnapshotter(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		noService bool
		want      error
	}{"not asked": {false, errNotAsked}, "not running": {true, errNoService}} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			n := f.inSite().start()
			n.noService = tt.noService
			n.restart()
			must(t, errors.Join(n.pull("r.example/app"), n.pull("r.example/app")))
			if got := n.starter.Fetches(); len(got) != 1 || got[0].Why != tt.want.Error() {
				t.Errorf("fetches = %+v", got)
			}
		})
	}
}

func TestReasonForFailedMount(t *testing.T) {
	t.Parallel()
	runCase(t, "no loop device", func(t *testing.T, f *fixture) {
		f.mountError = "no loop device"
		n := f.inSite().start()
		m, err := n.mountChain("r.example/app")
		must(t, err)
		for _, when := range []string{"mounted", "released"} {
			advance(time.Second)
			if got := n.starter.Fetches(); len(got) != 1 || !strings.Contains(got[0].Omitted, f.mountError) {
				t.Errorf("%s: fetches = %+v", when, got)
			}
			n.report(api.MountsReport{Mounts: []api.MountState{{ID: m.ID, Offered: m.Offered, State: api.MountReleased}}})
		}
	})
}
