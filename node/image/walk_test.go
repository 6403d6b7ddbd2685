package image

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// walked is what a test expects of a walk; Blobs as "role size" lines.
type walked struct {
	Blobs     []Descriptor
	Roles     string // first letters
	Platforms string
	Label     string // of
	Annotated string // of
}

func summary(img *Image) walked {
	w := walked{Label: img.Labels["of"], Annotated: img.Annotations["of"]}
	for _, b := range img.Blobs {
		w.Blobs = append(w.Blobs, Descriptor{MediaType: b.MediaType, Digest: b.Digest, Size: b.Size})
		w.Roles += string(b.Role[0])
	}
	for _, p := range img.Platforms {
		w.Platforms += " " + FormatPlatform(p)
	}
	return w
}

func plain(ds ...Descriptor) []Descriptor {
	for i, d := range ds {
		ds[i] = Descriptor{MediaType: d.MediaType, Digest: d.Digest, Size: d.Size}
	}
	return ds
}

func TestWalk(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name string
		make func(s *shelf) (root Descriptor, want walked)
	}{
		{"one manifest", func(s *shelf) (Descriptor, walked) {
			c, l1, l2 := s.config("linux/amd64"), s.gzip(10), s.layer(ocispec.MediaTypeImageLayerZstd, 20)
			m := s.manifest(c, l1, l2)
			return m, walked{plain(m, c, l1, l2), "mcll", " linux/amd64", "linux/amd64", "manifest"}
		}},
		{"index of platforms", func(s *shelf) (Descriptor, walked) {
			ca, cb, shared, own := s.config("linux/arm/v7"), s.config("linux/amd64"), s.gzip(10), s.gzip(20)
			a, b := s.manifest(ca, shared), s.manifest(cb, shared, own)
			i := s.index(forPlatform("linux/arm/v7", a), b)
			return i, walked{plain(i, a, ca, shared, b, cb, own), "imclmcl", " linux/arm/v7 linux/amd64", "linux/arm/v7", "index"}
		}},
		{"nested index with attestations", func(s *shelf) (Descriptor, walked) {
			c, l := s.config("linux/arm64"), s.gzip(10)
			m := s.manifest(c, l)
			at := s.attestation(m)
			inner := s.index(m)
			i := s.index(at, inner)
			atConfig, atLayer := s.config("unknown/unknown"), s.layer("application/vnd.in-toto+json", 77)
			return i, walked{plain(i, at, atConfig, atLayer, inner, m, c, l), "imclimcl", " linux/arm64", "linux/arm64", "index"}
		}},
		{"one layer twice", func(s *shelf) (Descriptor, walked) {
			c, l := s.config("linux/amd64"), s.gzip(10)
			m := s.manifest(c, l, s.gzip(20), l, l)
			return m, walked{plain(m, c, l, s.gzip(20)), "mcll", " linux/amd64", "linux/amd64", "manifest"}
		}},
		{"empty layer", func(s *shelf) (Descriptor, walked) {
			c, l := s.config("linux/amd64"), s.layer(ocispec.MediaTypeImageLayer, 0)
			m := s.manifest(c, l)
			return m, walked{plain(m, c, l), "mcl", " linux/amd64", "linux/amd64", "manifest"}
		}},
		{"no layers", func(s *shelf) (Descriptor, walked) {
			c := s.config("linux/amd64")
			m := s.manifest(c)
			return m, walked{plain(m, c), "mc", " linux/amd64", "linux/amd64", "manifest"}
		}},
		{"no manifests", func(s *shelf) (Descriptor, walked) {
			i := s.index()
			return i, walked{plain(i), "i", "", "", "index"}
		}},
		{"foreign layers", func(s *shelf) (Descriptor, walked) {
			c, l := s.config("windows/amd64"), s.gzip(10)
			foreign := s.layer("application/vnd.docker.image.rootfs.foreign.diff.tar.gzip", 1000)
			foreign.URLs = []string{"http://127.0.0.1/"}
			m := s.manifest(c, foreign, l, s.layer("application/vnd.oci.image.layer.nondistributable.v1.tar+zstd", 1001))
			return m, walked{plain(m, c, l), "mcl", " windows/amd64", "windows/amd64", "manifest"}
		}},
		{"Docker list", func(s *shelf) (Descriptor, walked) {
			c, l := s.config("linux/amd64"), s.layer(MediaTypeDockerLayer, 10)
			c.MediaType = MediaTypeDockerConfig
			m := s.put(MediaTypeDockerManifest, map[string]any{
				"schemaVersion": 2, "mediaType": MediaTypeDockerManifest, "config": c, "layers": []Descriptor{l}})
			i := s.put(MediaTypeDockerList, map[string]any{
				"schemaVersion": 2, "mediaType": MediaTypeDockerList, "manifests": []Descriptor{forPlatform("linux/amd64", m)}})
			return i, walked{plain(i, m, c, l), "imcl", " linux/amd64", "linux/amd64", ""}
		}},
		{"artifact with subject", func(s *shelf) (Descriptor, walked) {
			subject := s.image("linux/amd64", 5)
			c, l := s.put(ocispec.MediaTypeEmptyJSON, map[string]any{}), s.layer("text/plain", 10)
			m := s.put(ociManifest, map[string]any{
				"schemaVersion": 2, "mediaType": ociManifest, "artifactType": "application/vnd.example", "config": c,
				"layers": []Descriptor{l}, "subject": subject})
			return m, walked{plain(m, c, l), "mcl", "", "", ""}
		}},
		{"artifact whose config is no image's", func(s *shelf) (Descriptor, walked) {
			c := s.layer("application/vnd.cncf.helm.config.v1+json", 5<<20)
			m := s.manifest(c, s.gzip(10))
			return m, walked{plain(m, c, s.gzip(10)), "mcl", "", "", "manifest"}
		}},
		{"build cache: layers in an index", func(s *shelf) (Descriptor, walked) {
			l, c := s.gzip(10), s.layer("application/vnd.buildkit.cacheconfig.v0", 9)
			i := s.index(l, c)
			return i, walked{plain(i, l, c), "ill", "", "", "index"}
		}},
		{"manifest first named as a layer", func(s *shelf) (Descriptor, walked) {
			c, l := s.config("linux/amd64"), s.gzip(10)
			m := s.manifest(c, l)
			opaque := m
			opaque.MediaType = "application/octet-stream"
			i := s.index(opaque, m)
			return i, walked{plain(i, opaque, c, l), "ilcl", " linux/amd64", "linux/amd64", "index"}
		}},
		{"one manifest for two platforms, and its index twice", func(s *shelf) (Descriptor, walked) {
			c, l := s.config("linux/amd64"), s.gzip(10)
			m := s.manifest(c, l)
			inner := s.index(forPlatform("linux/arm64/v8", m), forPlatform("linux/amd64", m), forPlatform("linux/arm64", m))
			i := s.index(inner, inner)
			return i, walked{plain(i, inner, m, c, l), "iimcl", " linux/arm64 linux/amd64", "linux/amd64", "index"}
		}},
		{"a stranger's platform", func(s *shelf) (Descriptor, walked) {
			c, l := s.config("linux/amd64"), s.gzip(10)
			m := s.manifest(c, l)
			m.Platform = &ocispec.Platform{OS: "linux\x1b[2J", Architecture: "amd64"}
			i := s.index(m)
			return i, walked{plain(i, m, c, l), "imcl", "", "linux/amd64", "index"}
		}},
		{"200 layers", func(s *shelf) (Descriptor, walked) {
			c := s.config("linux/amd64")
			var layers []Descriptor
			for n := range 200 {
				layers = append(layers, s.gzip(100+n))
			}
			m := s.manifest(c, layers...)
			return m, walked{plain(append([]Descriptor{m, c}, layers...)...), "mc" + strings.Repeat("l", 200), " linux/amd64", "linux/amd64", "manifest"}
		}},
	}
	for _, alg := range []digest.Algorithm{digest.SHA256, digest.SHA512} {
		for _, tt := range tests {
			t.Run(alg.String()+" "+tt.name, func(t *testing.T) {
				t.Parallel()
				s := newShelf(t)
				s.algorithm = alg
				root, want := tt.make(s)
				img, err := Walk(t.Context(), root, s.Get)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(want, summary(img)); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
				if img.Layers() != strings.Count(want.Roles, "l") || img.Root.Digest != root.Digest {
					t.Errorf("%d layers, root %s", img.Layers(), img.Root.Digest)
				}
				for _, b := range img.Blobs {
					if b.URLs != nil || b.Data != nil {
						t.Errorf("blob with urls or data: %+v", b)
					}
				}
			})
		}
	}
}

func TestWalkDescribes(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	img, err := Walk(t.Context(), s.index(s.image("linux/amd64", 10), s.image("linux/arm64", 20)), s.Get)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string]string{"of": "index", "from": "manifest"}, img.Annotations); diff != "" {
		t.Errorf("annotations (-want +got):\n%s", diff)
	}
	if img.Created == nil || img.Created.Unix() != 1714979289 {
		t.Errorf("created %v", img.Created)
	}
}

func TestWalkConfigsAsTheyAre(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		config string
		unix   int64 // 0 is no time
		bad    bool
	}{
		".NET escapes a plus":  {`{"created":"2023-03-06T15:35:56.64+01:00"}`, 1678113356, false},
		"null everywhere":      {`{"created":null,"config":null,"rootfs":null,"history":null}`, 0, false},
		"an artifact's":        {`{}`, 0, false},
		"a time that is none":  {`{"created":"yesterday"}`, 0, true},
		"a time that is a sum": {`{"created":1678113356}`, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShelf(t)
			config := strings.ReplaceAll(tt.config, "+", `\u002B`)
			img, err := Walk(t.Context(), s.manifest(s.raw(ocispec.MediaTypeImageConfig, []byte(config)), s.gzip(1)), s.Get)
			if tt.bad {
				if !errors.Is(err, ErrBadManifest) {
					t.Errorf("got %v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := img.Created; (got == nil) != (tt.unix == 0) || got != nil && got.Unix() != tt.unix {
				t.Errorf("created %v", got)
			}
		})
	}
}

func TestWalkNamesForeignLayers(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	foreign := s.layer("application/vnd.docker.image.rootfs.foreign.diff.tar.gzip", 9)
	foreign.URLs = []string{"https://example.com/base"}
	img, err := Walk(t.Context(), s.manifest(s.config("windows/amd64"), foreign, s.gzip(1), foreign), s.Get)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]Descriptor{foreign}, img.Foreign); diff != "" || img.Layers() != 1 {
		t.Errorf("%d layers, foreign (-want +got):\n%s", img.Layers(), diff)
	}
}

// An image nested to MaxDepth can be walked.
func TestWalkDeep(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	d := s.image("linux/amd64", 1)
	for range MaxDepth - 1 {
		d = s.index(d)
	}
	img, err := Walk(t.Context(), d, s.Get)
	if err != nil || len(img.Blobs) != MaxDepth+2 {
		t.Errorf("Walk: %v", err)
	}
	if _, err := Select(t.Context(), d, ocispec.Platform{OS: "linux", Architecture: "amd64"}, s.Get); err != nil {
		t.Error(err)
	}
}

// Indexes that list each other's children many times are read once each.
func TestWalkReadsOnce(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	d := s.image("linux/amd64", 1)
	for range MaxDepth - 1 {
		children := make([]Descriptor, 1000)
		for i := range children {
			children[i] = d
		}
		d = s.index(children...)
	}
	reads := 0
	count := func(ctx context.Context, d Descriptor) ([]byte, error) { reads++; return s.Get(ctx, d) }
	if _, err := Walk(t.Context(), d, count); err != nil || reads != MaxDepth+1 {
		t.Errorf("Walk: %d reads, %v", reads, err)
	}
	reads = 0
	if _, err := Select(t.Context(), d, ocispec.Platform{OS: "plan9", Architecture: "amd64"}, count); !errors.Is(err, ErrNoPlatform) || reads > 2*MaxDepth {
		t.Errorf("Select: %d reads, %v", reads, err)
	}
}

func TestWalkCancelled(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Walk(ctx, s.image("linux/amd64", 1), s.Get); !errors.Is(err, context.Canceled) {
		t.Errorf("Walk: %v", err)
	}
}
