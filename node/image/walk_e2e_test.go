//go:build e2e

package image

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

func TestWalkBad(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name string
		make func(s *shelf) (Descriptor, Documents)
		want error
	}{
		{"manifest missing", func(s *shelf) (Descriptor, Documents) {
			m := s.image("linux/amd64", 1)
			return s.index(m), s.without(m)
		}, ErrNotFound},
		{"config missing", func(s *shelf) (Descriptor, Documents) {
			c := s.config("linux/amd64")
			return s.manifest(c), s.without(c)
		}, ErrNotFound},
		{"other content", func(s *shelf) (Descriptor, Documents) {
			m, other := s.image("linux/amd64", 11), s.image("linux/amd64", 22)
			s.Documents[m.Digest] = s.Documents[other.Digest]
			return m, s.Documents
		}, ErrBadManifest},
		{"longer content", func(s *shelf) (Descriptor, Documents) {
			m := s.image("linux/amd64", 11)
			s.Documents[m.Digest] = append(s.Documents[m.Digest], ' ')
			return m, s.Documents
		}, ErrBadManifest},
		{"root a layer", func(s *shelf) (Descriptor, Documents) { return s.gzip(1), s.Documents }, ErrBadManifest},
		{"root of schema 1", func(s *shelf) (Descriptor, Documents) {
			return s.raw("application/vnd.docker.distribution.manifest.v1+prettyjws", []byte(`{"schemaVersion":1}`)), s.Documents
		}, ErrSchema1},
		{"schema 1 under another name", func(s *shelf) (Descriptor, Documents) {
			return s.raw(MediaTypeDockerManifest, []byte(`{"schemaVersion":1,"fsLayers":[]}`)), s.Documents
		}, ErrSchema1},
		{"root of no digest", func(s *shelf) (Descriptor, Documents) {
			return Descriptor{MediaType: ociManifest, Digest: "sha256:../../x", Size: 1}, s.Documents
		}, ErrBadManifest},
		{"manifest called index", func(s *shelf) (Descriptor, Documents) {
			m := s.image("linux/amd64", 1)
			m.MediaType = ociIndex
			return s.index(m), s.Documents
		}, ErrAmbiguous},
		{"one digest, two sizes", func(s *shelf) (Descriptor, Documents) {
			a, b := s.gzip(10), s.gzip(10)
			b.Size++
			return s.manifest(s.config("linux/amd64"), a, b), s.Documents
		}, ErrBadManifest},
		{"one manifest, two sizes", func(s *shelf) (Descriptor, Documents) {
			m := s.image("linux/amd64", 1)
			other := m
			other.Size++
			return s.index(m, other), s.Documents
		}, ErrBadManifest},
		{"config no JSON", func(s *shelf) (Descriptor, Documents) {
			return s.manifest(s.raw(ocispec.MediaTypeImageConfig, []byte("config"))), s.Documents
		}, ErrBadManifest},
		{"config with labels twice", func(s *shelf) (Descriptor, Documents) {
			return s.manifest(s.raw(ocispec.MediaTypeImageConfig, []byte(`{"config":{"Labels":{"a":"1","a":"2"}}}`))), s.Documents
		}, ErrAmbiguous},
		{"config with labels in two cases", func(s *shelf) (Descriptor, Documents) {
			return s.manifest(s.raw(ocispec.MediaTypeImageConfig, []byte(`{"config":{"Labels":{},"labels":{"a":"2"}}}`))), s.Documents
		}, ErrAmbiguous},
		{"config of a wrong type", func(s *shelf) (Descriptor, Documents) {
			return s.manifest(s.raw(ocispec.MediaTypeImageConfig, []byte(`{"config":[]}`))), s.Documents
		}, ErrBadManifest},
		{"document above the limit", func(s *shelf) (Descriptor, Documents) {
			return s.index(Descriptor{MediaType: ociManifest, Digest: s.gzip(1).Digest, Size: MaxManifest + 1}), s.Documents
		}, ErrTooLarge},
		{"nested too deep", func(s *shelf) (Descriptor, Documents) {
			d := s.image("linux/amd64", 1)
			for range MaxDepth {
				d = s.index(d)
			}
			return d, s.Documents
		}, ErrTooLarge},
		{"too many bytes", func(s *shelf) (Descriptor, Documents) {
			var layers []Descriptor
			for n := range 3 {
				l := s.gzip(n + 1)
				l.Size = MaxSize / 2
				layers = append(layers, l)
			}
			return s.manifest(s.config("linux/amd64"), layers...), s.Documents
		}, ErrTooLarge},
		{"too many blobs", func(s *shelf) (Descriptor, Documents) {
			var manifests []Descriptor
			for m := range 3 {
				var layers []Descriptor
				for n := range 8_000 {
					layers = append(layers, s.gzip(8_000*m+n+10))
				}
				manifests = append(manifests, s.manifest(s.config("linux/amd64"), layers...))
			}
			return s.index(manifests...), s.Documents
		}, ErrTooLarge},
		{"too many bytes of documents", func(s *shelf) (Descriptor, Documents) {
			var manifests []Descriptor
			c := s.config("linux/amd64")
			for n := range 20 {
				manifests = append(manifests, s.put(ociManifest, map[string]any{
					"schemaVersion": 2, "mediaType": ociManifest, "config": c,
					"annotations": map[string]string{fmt.Sprint(n): strings.Repeat("x", MaxManifest-1000)}}))
			}
			return s.index(manifests...), s.Documents
		}, ErrTooLarge},
	}
	for _, tt := range tests {
		if testing.Short() && strings.HasPrefix(tt.name, "too many") {
			continue // megabytes of JSON; slow under the race detector
		}
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			root, docs := tt.make(newShelf(t))
			img, err := Walk(t.Context(), root, docs.Get)
			if !errors.Is(err, tt.want) {
				t.Errorf("Walk: %+v, %v, want %v", img, err, tt.want)
			}
		})
	}
}

// without copies the shelf but for some documents.
func (s *shelf) without(gone ...Descriptor) Documents {
	docs := maps.Clone(s.Documents)
	for _, d := range gone {
		delete(docs, d.Digest)
	}
	return docs
}
