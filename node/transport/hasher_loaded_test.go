package transport

import (
	"errors"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// Every list of names that some client reads is reported, or makes the archive ambiguous.
func TestHashListsOfOtherClients(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files []tarFile
		names []string
		err   error
	}{
		"Docker before 1.10": {err: api.ErrBadArchive, files: []tarFile{
			{name: legacyFile, body: `{"app":{"1":"a"},"reg.example/app":{"2":"a"}}`},
			{name: "a/json", body: `{"os":"linux","architecture":"amd64"}`},
			{name: "a/layer.tar", body: string(layerTar(t, "a"))},
		}},
		"index.json without oci-layout": {
			files: append(savedImage(t, "a"), tarFile{name: indexFile, body: `{"schemaVersion":2,"manifests":[]}`}),
			err:   api.ErrNoSuchImage,
		},
	} {
		t.Run(name, func(t *testing.T) {
			h, err := NewHasher()
			if err != nil {
				t.Fatal(err)
			}
			defer h.Close()
			p, err := h.HashPath(t.Context(), writeTemp(t, makeTar(t, c.files...)), "", nil)
			if !errors.Is(err, c.err) || err == nil && !slices.Equal(p.Names, c.names) {
				t.Errorf("got %q, %v; want %q, %v", p.Names, err, c.names, c.err)
			}
		})
	}
}
