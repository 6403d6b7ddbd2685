package transport

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// An index stands for an archive's image only if it is intact, and lists everything that Docker would load.
func TestHashSparseIndex(t *testing.T) {
	t.Parallel()
	store := newStore(t)
	b := builder{t, store}
	platform := func(arch, content string) image.Descriptor {
		return on(arch, b.manifest(arch, b.layer(content, uncompressed)))
	}
	amd, arm, s390, other := platform("amd64", "a"), platform("arm64", "b"), platform("s390x", "c"), platform("amd64", "d")
	index := b.index(amd, arm, s390)
	index.Annotations = map[string]string{annotationName: "reg.example/app:1"}
	file := func(d image.Descriptor) tarFile {
		content, err := Documents(store)(t.Context(), d)
		if err != nil {
			t.Fatal(err)
		}
		return tarFile{name: blobPath(d.Digest), body: string(content)}
	}
	attachment := func(d image.Descriptor) image.Descriptor {
		d.ArtifactType, d.Annotations = "application/example", index.Annotations
		return d
	}
	unnamed := attachment(index)
	unnamed.Annotations = nil
	listsOther := []tarFile{{name: archiveFile, body: `[{"Config":"c.json"}]`}, {name: "c.json", body: "{}"}}
	type list = []image.Descriptor
	for name, tt := range map[string]struct {
		entries, present list
		extra            []tarFile
		forged, isIndex  bool
		err              error
	}{
		"one platform":             {entries: list{index}, present: list{amd}, isIndex: true},
		"two platforms":            {entries: list{index}, present: list{amd, arm}, isIndex: true},
		"no platform":              {entries: list{index}, present: list{other}, err: api.ErrIncompleteImage},
		"beside another image":     {entries: list{index, other}, present: list{amd, other}, err: api.ErrSeveralImages},
		"attached to another":      {entries: list{unnamed, other}, present: list{other}},
		"attached with a platform": {entries: list{unnamed, other}, present: list{amd, other}, err: api.ErrSeveralImages},
		"an image as attachment":   {entries: list{index, attachment(other)}, present: list{amd, other}, err: api.ErrSeveralImages},
		"one, and another listed":  {entries: list{index}, present: list{amd}, extra: listsOther, err: ErrAmbiguous},
		"two, and another listed":  {entries: list{index}, present: list{amd, arm}, extra: listsOther, err: ErrAmbiguous},
		"a forged index":           {entries: list{other, index}, present: list{other}, forged: true},
	} {
		t.Run(name, func(t *testing.T) {
			files := append([]tarFile{
				file(index),
				{name: layoutFile, body: `{"imageLayoutVersion":"1.0.0"}`},
				{name: indexFile, body: string(mustJSON(t, map[string]any{"schemaVersion": 2, "manifests": tt.entries}))},
			}, tt.extra...)
			ref := ""
			if tt.forged {
				ref, files[0].body = "@0", strings.Replace(files[0].body, amd.Digest.String(), other.Digest.String(), 1)
			}
			for _, d := range tt.present {
				img, err := image.Walk(t.Context(), d, Documents(store))
				if err != nil {
					t.Fatal(err)
				}
				for _, blob := range img.Blobs {
					files = append(files, file(blob.Descriptor))
				}
			}
			h, err := NewHasher()
			if err != nil {
				t.Fatal(err)
			}
			defer h.Close()
			p, err := h.HashPath(t.Context(), writeTemp(t, makeTar(t, files...)), ref, nil)
			if !errors.Is(err, tt.err) {
				t.Fatalf("error %v, want %v", err, tt.err)
			}
			if err == nil && (p.isEntry(index) != tt.isIndex || slices.Contains(p.Names, "reg.example/app:1") != tt.isIndex) {
				t.Errorf("got %+v; want the index and its name: %t", p, tt.isIndex)
			}
		})
	}
}
