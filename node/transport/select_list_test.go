package transport

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

func TestSelectFromListOfNames(t *testing.T) {
	t.Parallel()
	all := []image.Descriptor{
		{Digest: "built", Annotations: map[string]string{annotationName: "docker.io/team/app:1,team/app:2,team/app"}},
		{Digest: "exported later", Annotations: map[string]string{annotationName: "docker.io/team/app:latest"}},
	}
	for ref, want := range map[string]digest.Digest{
		"docker.io/team/app:1": "built",
		"docker.io/team/app:2": "built",
		"team/app:1":           "built",
		"team/app":             "exported later",
		"team/app:3":           "",
	} {
		if got, err := sortEntries(t.Context(), tarTree{}, all).selectRoot(ref); got.Digest != want {
			t.Errorf("%s: got %q, %v; want %q", ref, got.Digest, err, want)
		}
	}
}
