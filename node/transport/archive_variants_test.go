package transport

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

func TestCompressedArchives(t *testing.T) {
	t.Parallel()
	raw := makeTar(t, savedImage(t, "one")...)
	want, _, err := readBoth(t, raw, "")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []compression{gzipped, zstandard, xzipped, bzipped} {
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			b := packed(t, "saved", raw, c)
			got, _, err := readBoth(t, b, "app:1.0")
			if err != nil {
				t.Fatal(err)
			}
			assertRoot(t, got, want)
			if _, _, err := readBoth(t, b[:len(b)/2], ""); !errors.Is(err, api.ErrBadArchive) {
				t.Errorf("cut short: %v", err)
			}
		})
	}
	// pzstd begins with a frame that others skip.
	if _, _, err := readBoth(t, append([]byte{0x50, 0x2a, 0x4d, 0x18, 4, 0, 0, 0, 1, 2, 3, 4}, compress(t, raw, zstandard)...), ""); err != nil {
		t.Errorf("pzstd: %v", err)
	}
}

// rename changes file names, and manifest.json with them.
func rename(files []tarFile, change func(string) string) []tarFile {
	for i, f := range files {
		files[i].name = change(f.name)
		if f.link != "" {
			files[i].link = change(f.link)
		}
	}
	return files
}

func TestArchivesAsToolsWriteThem(t *testing.T) {
	t.Parallel()
	plain, _, err := readBoth(t, makeTar(t, savedImage(t, "one", "two")...), "")
	if err != nil {
		t.Fatal(err)
	}
	inManifest := func(files []tarFile, from, to string) []tarFile {
		m := &files[find(files, "manifest.json")]
		m.body = strings.ReplaceAll(m.body, from, to)
		return files
	}
	for name, change := range map[string]func([]tarFile) []tarFile{
		"pack: a slash before the names": func(f []tarFile) []tarFile {
			return inManifest(rename(f, func(s string) string { return "/" + s }), `"Layers":["`, `"Layers":["/`)
		},
		"a folder packed by hand": func(f []tarFile) []tarFile {
			return append([]tarFile{{name: "./", kind: tar.TypeDir}}, rename(f, func(s string) string { return "./" + s })...)
		},
		"a folder packed as such": func(f []tarFile) []tarFile {
			return append([]tarFile{{name: "my image/", kind: tar.TypeDir}}, rename(f, func(s string) string { return "my image/" + s })...)
		},
		"Docker on Windows: backslashes": func(f []tarFile) []tarFile { return inManifest(f, "/layer.tar", `\\layer.tar`) },
		"layers without an extension": func(f []tarFile) []tarFile {
			return inManifest(rename(f, func(s string) string { return strings.TrimSuffix(s, ".tar") }), "layer.tar", "layer")
		},
		"bazel: layers beside blobs": func(f []tarFile) []tarFile {
			return inManifest(rename(f, func(s string) string { return strings.Replace(s, "/layer.tar", ".tar.gz", 1) }), "/layer.tar", ".tar.gz")
		},
		"crane: what two images share twice": func(f []tarFile) []tarFile { return append(f, f[0], f[find(f, "1/layer.tar")]) },
		"nix: a link from the top": func(f []tarFile) []tarFile {
			i := find(f, "1/layer.tar")
			layer := f[i]
			f[i] = tarFile{name: layer.name, kind: tar.TypeSymlink, link: "/store/layer.tar"}
			return append(f, tarFile{name: "store/layer.tar", body: layer.body})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, _, err := readBoth(t, makeTar(t, change(savedImage(t, "one", "two"))...), "")
			if err != nil {
				t.Fatal(err)
			}
			assertRoot(t, got, plain)
		})
	}
}

func TestLayersWithNonOCICompression(t *testing.T) {
	t.Parallel()
	files := savedImage(t, "one")
	want, _, err := readBoth(t, makeTar(t, files...), "")
	if err != nil {
		t.Fatal(err)
	}
	layer := &files[find(files, "/layer.tar")]
	for _, c := range []compression{xzipped, bzipped} {
		layer.body = string(packed(t, "layer", nil, c))
		got, _, err := readBoth(t, makeTar(t, files...), "")
		if err != nil {
			t.Fatalf("%s: %v", c, err)
		}
		assertRoot(t, got, want)
	}
	layer.body = string(packed(t, "zeros", nil, xzipped))
	if _, err := ReadArchive(t.Context(), writeTemp(t, makeTar(t, files...)), "", newStore(t), nil); !errors.Is(err, api.ErrCorruptFile) {
		t.Errorf("another layer: %v", err)
	}
}

func TestSparseArchive(t *testing.T) {
	t.Parallel()
	// GNU tar -S: of 1 MiB and 4 bytes only the last 4 are in the archive.
	b, err := os.ReadFile(filepath.Join("testdata", "sparse.tar"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := indexTar(t.Context(), bytes.NewReader(b), int64(len(b))); !errors.Is(err, errSparse) {
		t.Errorf("by its index: %v", err)
	}
	tree, err := storeStream(t.Context(), bytes.NewReader(b), newStore(t), &meter{})
	if err != nil {
		t.Fatal(err)
	}
	got, err := readFile(tree, "holes")
	if want := append(make([]byte, 1<<20), "last"...); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}

// hybrid is what Docker 25 and later write: a layout, and a manifest.json.
func hybrid(t *testing.T, b builder, index []image.Descriptor, items ...dockerItem) []byte {
	t.Helper()
	x := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex, Manifests: index}
	x.SchemaVersion = 2
	files := []tarFile{
		{name: layoutFile, body: image.LayoutJSON}, {name: indexFile, body: string(mustJSON(t, x))}, {name: archiveFile, body: string(mustJSON(t, items))},
	}
	err := b.s.Walk(func(d digest.Digest, size int64) error {
		files = append(files, tarFile{name: blobPath(d), body: string(blob(t, b.s, image.Descriptor{Digest: d, Size: size}))})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return makeTar(t, files...)
}

// item is an image as manifest.json has it.
func item(t *testing.T, b builder, m image.Descriptor, tags ...string) dockerItem {
	t.Helper()
	doc, err := readManifest(t.Context(), m, Documents(b.s))
	if err != nil {
		t.Fatal(err)
	}
	it := dockerItem{Config: blobPath(doc.Config.Digest), RepoTags: tags}
	for _, l := range doc.Layers {
		it.Layers = append(it.Layers, blobPath(l.Digest))
	}
	return it
}

func TestSeveralImagesSavedByDigest(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	one, two := b.manifest("amd64", b.layer("one", uncompressed)), b.manifest("amd64", b.layer("two", uncompressed))
	// Docker lists only the first in index.json.
	content := hybrid(t, b, []image.Descriptor{one}, item(t, b, one), item(t, b, two))
	path := writeTemp(t, content)
	_, err := ReadArchive(t.Context(), path, "", newStore(t), nil)
	if !errors.Is(err, api.ErrSeveralImages) || !strings.Contains(err.Error(), "docker-archive:"+path+":@0, docker-archive:"+path+":@1") {
		t.Errorf("without a name: %v", err)
	}
	names := []image.Descriptor{call(one, "1", "docker.io/library/a:1"), call(two, "2", "docker.io/library/b:2")}
	_, _, err = readBoth(t, hybrid(t, b, names, item(t, b, one), item(t, b, two)), "")
	if !errors.Is(err, api.ErrSeveralImages) || !strings.Contains(err.Error(), "docker.io/library/b:2") {
		t.Errorf("named by the layout alone: %v", err)
	}
	got, _, err := readBoth(t, content, "@0")
	if err != nil {
		t.Fatal(err)
	}
	assertRoot(t, got, one)
	got, s, err := readBoth(t, content, "@1")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(configFrom(t, b, two), configFrom(t, builder{t, s}, got)); diff != "" {
		t.Error(diff)
	}
	if _, _, err := readBoth(t, content, "@2"); !errors.Is(err, api.ErrNoSuchImage) {
		t.Errorf("a place too far: %v", err)
	}
}

// call names an image in an index.json.
func call(d image.Descriptor, names ...string) image.Descriptor {
	d.Annotations = map[string]string{}
	for i, key := range []string{ocispec.AnnotationRefName, annotationName}[:len(names)] {
		d.Annotations[key] = names[i]
	}
	return d
}

func TestHybridNamesMeanOneImage(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	one, two := b.manifest("amd64", b.layer("one", uncompressed)), b.manifest("amd64", b.layer("two", uncompressed))
	index := []image.Descriptor{call(one, "1", "docker.io/library/a:1"), call(two, "1", "docker.io/library/b:1")}
	good := hybrid(t, b, index, item(t, b, one, "a:1"), item(t, b, two, "b:1"))
	for ref, want := range map[string]image.Descriptor{"a:1": one, "b:1": two, "@1": two, "docker.io/library/b:1": two, two.Digest.String(): two} {
		got, _, err := readBoth(t, good, ref)
		if err != nil {
			t.Fatalf("%s: %v", ref, err)
		}
		assertRoot(t, got, want)
	}
	if _, _, err := readBoth(t, good, "1"); !errors.Is(err, api.ErrSeveralImages) {
		t.Errorf("a tag that both have: %v", err)
	}
	swapped := hybrid(t, b, index, item(t, b, one, "b:1"), item(t, b, two, "a:1"))
	if _, _, err := readBoth(t, swapped, "a:1"); !errors.Is(err, ErrAmbiguous) {
		t.Errorf("names of two minds: %v", err)
	}
}

func TestSelectRoot(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	one, two := b.manifest("amd64", b.layer("one", uncompressed)), b.manifest("amd64", b.layer("two", uncompressed))
	note := b.manifest("unknown", b.layer("provenance", uncompressed))
	note.Platform = &ocispec.Platform{OS: "unknown", Architecture: "unknown"}
	for name, tt := range map[string]struct {
		all  []image.Descriptor
		ref  string
		want digest.Digest
		err  error
	}{
		"skopeo's name":                {[]image.Descriptor{call(one, "centos:7.9"), call(two, "centos:8.3")}, "centos:8.3", two.Digest, nil},
		"a port":                       {[]image.Descriptor{call(one, "localhost:5001/app:1"), call(two, "app:1")}, "localhost:5001/app:1", one.Digest, nil},
		"Podman's own":                 {[]image.Descriptor{call(one, "localhost/app:1"), call(two, "localhost/b:1")}, "app:1", one.Digest, nil},
		"Docker's before Podman's own": {[]image.Descriptor{call(one, "localhost/app:1"), call(two, "docker.io/library/app:1")}, "app:1", two.Digest, nil},
		"a place":                      {[]image.Descriptor{one, two}, "@1", two.Digest, nil},
		"one image twice":              {[]image.Descriptor{call(one, "a"), call(one, "b")}, "", one.Digest, nil},
		"an attestation beside":        {[]image.Descriptor{one, note}, "", one.Digest, nil},
		"an attestation alone":         {[]image.Descriptor{note}, "", note.Digest, nil},
		"none said":                    {[]image.Descriptor{one, two}, "", "", api.ErrSeveralImages},
		"a tag of both":                {[]image.Descriptor{call(one, "1", "a:1"), call(two, "1", "b:1")}, "1", "", api.ErrSeveralImages},
		"another":                      {[]image.Descriptor{call(one, "a")}, "b", "", api.ErrNoSuchImage},
		"nothing there":                {nil, "", "", api.ErrNoSuchImage},
	} {
		got, err := sortEntries(t.Context(), tarTree{}, tt.all).selectRoot(tt.ref)
		if got.Digest != tt.want || !errors.Is(err, tt.err) {
			t.Errorf("%s: %s, %v", name, got.Digest, err)
		}
	}
}

func TestSuggestedNamesAreAccepted(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	one, two, three := b.manifest("amd64", b.layer("1", uncompressed)), b.manifest("amd64", b.layer("2", uncompressed)), b.manifest("amd64", b.layer("3", uncompressed))
	note := three
	note.Platform = &ocispec.Platform{OS: "unknown", Architecture: "unknown"}
	note.Digest = digest.FromString("an attestation, which is no choice")
	all := []image.Descriptor{note, call(one, "same"), call(two, "same"), three}
	_, err := sortEntries(t.Context(), tarTree{}, all).selectRoot("")
	var s *selectionError
	if !errors.As(err, &s) || len(s.names) != 3 {
		t.Fatalf("got %v", err)
	}
	for i, name := range s.names {
		if d, err := sortEntries(t.Context(), tarTree{}, all).selectRoot(name); err != nil || d.Digest != all[i+1].Digest {
			t.Errorf("%s: %s, %v", name, d.Digest, err)
		}
	}
}

func TestUnreadableSource(t *testing.T) {
	t.Parallel()
	err := withSourceName(&fs.PathError{Op: "open", Path: "x", Err: syscall.EACCES}, "oci:x")
	if !errors.Is(err, api.ErrUnreadableFile) {
		t.Errorf("got %v", err)
	}
}

func TestSplitPath(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{"img", "img:1.tar", "both"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for given, want := range map[string][2]string{
		"img":                          {"img", ""},
		"img:1.tar":                    {"img:1.tar", ""},
		"img:1.tar:app:1":              {"img:1.tar", "app:1"},
		"img:1":                        {"img", "1"},
		"both:localhost:5001/team/a:1": {"both", "localhost:5001/team/a:1"},
		"both:@1":                      {"both", "@1"},
		"both:":                        {"both", ""},
		"none:app:1":                   {"none", "app:1"},
		"none":                         {"none", ""},
	} {
		path, name := SplitPath(filepath.Join(dir, "x")[:len(dir)+1] + given)
		if diff := cmp.Diff([2]string{filepath.Join(dir, want[0]), want[1]}, [2]string{path, name}); diff != "" {
			t.Errorf("%s (-want +got):\n%s", given, diff)
		}
	}
}

func TestArchiveOfOldDockerIsRefused(t *testing.T) {
	t.Parallel()
	archive := makeTar(t,
		tarFile{name: legacyFile, body: `{"app":{"1":"a"}}`},
		tarFile{name: "a/json", body: `{"os":"linux","architecture":"amd64"}`},
		tarFile{name: "a/layer.tar", body: string(layerTar(t, "a"))},
	)
	_, _, err := readBoth(t, archive, "")
	if !errors.Is(err, api.ErrBadArchive) || !strings.Contains(err.Error(), "Docker before 1.10") {
		t.Errorf("got %v, want a refusal that names the version", err)
	}
}

func TestPathTypeIsDetected(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	root := b.manifest("amd64", b.layer("one", uncompressed))
	dir := filepath.Join(t.TempDir(), "layout")
	if err := WriteLayout(t.Context(), dir, root, "", b.s, nil); err != nil {
		t.Fatal(err)
	}
	index := filepath.Join(dir, indexFile)
	text, err := os.ReadFile(index)
	if err := errors.Join(err, os.WriteFile(index, append([]byte("\xef\xbb\xbf"), text...), 0o600)); err != nil {
		t.Fatal(err)
	}
	saved := t.TempDir() // what docker save wrote, unpacked
	for _, f := range untar(t, archiveOf(t, root, b.s)) {
		path := filepath.Join(saved, filepath.FromSlash(f.name))
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(f.body), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Remove(filepath.Join(saved, layoutFile)); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadLayout(t.Context(), saved, "", newStore(t), nil); err != nil {
		t.Errorf("unpacked archive: %v", err)
	}
	for _, path := range []string{dir, index, writeTemp(t, archiveOf(t, root, b.s))} {
		for _, read := range []func(string) (image.Descriptor, error){
			func(p string) (image.Descriptor, error) { return ReadLayout(t.Context(), p, "", newStore(t), nil) },
			func(p string) (image.Descriptor, error) { return ReadArchive(t.Context(), p, "", newStore(t), nil) },
		} {
			got, err := read(path)
			if err != nil {
				t.Fatalf("%s: %v", path, err)
			}
			assertRoot(t, got, root)
		}
	}
}

func configFrom(t *testing.T, b builder, root image.Descriptor) string {
	t.Helper()
	m, err := selectPlatform(t.Context(), root, nil, Documents(b.s))
	if err != nil {
		t.Fatal(err)
	}
	doc, err := readManifest(t.Context(), m, Documents(b.s))
	if err != nil {
		t.Fatal(err)
	}
	return doc.Config.Digest.String()
}
