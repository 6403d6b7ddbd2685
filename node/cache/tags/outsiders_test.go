package tags

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

type unprovenSource struct{ *node }

func (unprovenSource) IsOnlyFromMirror(_ upstream.Ref, d digest.Digest) bool {
	return d == digest.FromString("unproven")
}

// Local clients get their answers from a mirror, and served machines from the registry. A push changes the registry
// without anybody asking it. The node checks the mirror's answers in between. Then both fail.
func TestLaggingMirrorMovesNoTagBack(t *testing.T) {
	served := access.As(access.Served)
	for _, c := range []struct{ answers, wantLocal, wantServed string }{
		{"mirror=1 registry=2 mirror=1", "1", "2"},
		{"registry=2 registry=3 registry=4 registry=5 mirror=1 mirror=1", "1", "5"},
		{"mirror=1 registry=2 mirror=1 push=3 mirror=3", "3", "3"},
		{"mirror=1 registry=2 registry=1 mirror=1", "1", "1"},
		{"mirror=1 registry=2 mirror=2 mirror=1", "1", "2"},
		{"registry=1 push=2 mirror=2", "2", "2"},
		{"registry=1 push=2 mirror=2 push=3 mirror=2", "2", "2"},
		{"push=3 mirror=1 mirror=2", "2", "2"},
		{"registry=1 mirror=unproven mirror=unproven", "unproven", "1"},
		{"push=3 mirror=1 mirror=unproven", "unproven", "1"},
	} {
		t.Run(c.answers, func(t *testing.T) {
			play(t, 1, func(t *testing.T, r *registry, nodes []*node) {
				n := nodes[0]
				n.deps.Source = unprovenSource{n}
				atRegistry := "1"
				for answer := range strings.FieldsSeq(c.answers) {
					from, image, _ := strings.Cut(answer, "=")
					who := served
					if from == "mirror" {
						who, n.via = local, login.ViaOtherHost|login.ViaPassedOnMirror
					} else {
						atRegistry = image
					}
					r.set(func(r *registry) { r.means = image })
					if from != "push" {
						if _, err := n.Resolve(t.Context(), who, app); err != nil {
							t.Fatal(err)
						}
					}
					time.Sleep(time.Second)
					n.via = 0
					r.set(func(r *registry) { r.means = atRegistry })
					n.ConfirmMirrored(t.Context())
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

// Version 4ea78d7 also stored the digests that the registry had replaced.
func TestEarlierHistoryOpens(t *testing.T) {
	t.Parallel()
	record := func(name string, fromMirror bool) string {
		const form = `{"root":{"mediaType":%q,"digest":%q,"size":1},"checked":"2027-01-03T12:00:00Z","from_mirror":%t}`
		return fmt.Sprintf(form, image.MediaTypeDockerManifest, digest.FromString(name), fromMirror)
	}
	text := fmt.Sprintf(`{"image":%s,"history":{"replaced":[%q,"",""],"before":%s}}`,
		record("old", true), digest.FromString("old"), record("new", false))
	a, err := decodeAnswer([]byte(text))
	if got := a.registryAnswer(); err != nil || got == nil || got.Root.Digest != digest.FromString("new") {
		t.Errorf("the registry's answer is %+v, %v, want the image before the mirror's", got, err)
	}
}
