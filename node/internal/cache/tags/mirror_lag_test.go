package tags

import (
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/upstream"
)

type unprovenSource struct{ *node }

func (unprovenSource) IsOnlyFromMirror(_ upstream.Ref, d digest.Digest) bool {
	return d == digest.FromString("unproven")
}

// Local clients get their answers from a mirror, and served machines from the registry. Then both fail.
func TestLaggingMirrorMovesNoTagBack(t *testing.T) {
	served := access.As(access.Served)
	for _, c := range []struct{ answers, wantLocal, wantServed string }{
		{"mirror=1 registry=2 mirror=1", "1", "2"},
		{"mirror=1 registry=2 registry=3 mirror=1 mirror=1", "1", "3"},
		{"mirror=1 registry=2 mirror=1 mirror=3", "3", "3"},
		{"mirror=1 registry=2 registry=1 mirror=1", "1", "1"},
		{"mirror=1 registry=2 mirror=2 mirror=1", "1", "1"},
		{"registry=1 mirror=2", "2", "2"},
		{"registry=1 registry=2 mirror=1", "1", "2"},
		{"registry=1 mirror=unproven mirror=unproven", "unproven", "1"},
		{"mirror=1 mirror=unproven", "unproven", "1"},
	} {
		t.Run(c.answers, func(t *testing.T) {
			play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
				n := nodes[0]
				n.deps.Source = unprovenSource{n}
				for answer := range strings.FieldsSeq(c.answers) {
					from, image, _ := strings.Cut(answer, "=")
					who, via := local, login.ViaOtherHost|login.ViaPassedOnMirror
					if from == "registry" {
						who, via = served, 0
					}
					n.via = via
					r.set(func(r *registry) { r.means = image })
					if _, err := n.Resolve(t.Context(), who, app); err != nil {
						t.Fatal(err)
					}
					time.Sleep(time.Minute)
				}
				r.set(func(r *registry) { r.fails = refuses })
				n.pull(t, app, c.wantLocal)
				if got, err := n.Resolve(t.Context(), served, app); err != nil || got.Root.Digest != digest.FromString(c.wantServed) {
					t.Errorf("a served machine got %v, %v; want image %s", got.Root.Digest, err, c.wantServed)
				}
			})
		})
	}
}
