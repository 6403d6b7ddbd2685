package transport

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// listed are the names in an index.json: ref, and the whole one after a space.
func listed(t *testing.T, dir string) []string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, indexFile))
	if err != nil {
		t.Fatal(err)
	}
	var index ocispec.Index
	if err := json.Unmarshal(b, &index); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, d := range index.Manifests {
		names = append(names, strings.TrimSpace(d.Annotations[ocispec.AnnotationRefName]+" "+d.Annotations[annotationName]))
	}
	slices.Sort(names)
	return names
}

func TestSaveLayoutNamesAsDockerSave(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	one, two := b.manifest("amd64", b.layer("1", gzipped)), b.manifest("amd64", b.layer("2", gzipped))
	dir := t.TempDir()
	for _, w := range []struct {
		root image.Descriptor
		name string
		want []string
	}{
		{one, "app:1.0", []string{"1.0 docker.io/library/app:1.0"}},
		{two, "app:1.0", []string{"1.0 docker.io/library/app:1.0"}}, // in its place
		{two, "app:2.0", []string{"1.0 docker.io/library/app:1.0", "2.0 docker.io/library/app:2.0"}},
		{two, "", []string{"1.0 docker.io/library/app:1.0", "2.0 docker.io/library/app:2.0"}}, // is there
		{one, "team/web:1.0", []string{"1.0 docker.io/library/app:1.0", "2.0 docker.io/library/app:2.0", "team/web:1.0 docker.io/team/web:1.0"}},
		{two, "quay.io/org/app:2.0", []string{"1.0 docker.io/library/app:1.0", "2.0 docker.io/library/app:2.0", "quay.io/org/app:2.0 quay.io/org/app:2.0", "team/web:1.0 docker.io/team/web:1.0"}},
	} {
		if err := SaveLayout(t.Context(), dir, w.root, w.name, b.s, nil); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(w.want, listed(t, dir)); diff != "" {
			t.Errorf("after %q (-want +got):\n%s", w.name, diff)
		}
	}
	// A name that somebody chose is had.
	if err := WriteLayout(t.Context(), dir, one, "2.0", b.s, nil); err != nil {
		t.Fatal(err)
	}
	want := []string{"1.0 docker.io/library/app:1.0", "2.0", "app:2.0 docker.io/library/app:2.0", "quay.io/org/app:2.0 quay.io/org/app:2.0", "team/web:1.0 docker.io/team/web:1.0"}
	if diff := cmp.Diff(want, listed(t, dir)); diff != "" {
		t.Errorf("after a chosen name (-want +got):\n%s", diff)
	}
}

// Adding an image preserves other programs' entries and unknown fields in index.json.
func TestLayoutKeepsWhatOthersWrote(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	dir := t.TempDir()
	root := b.manifest("amd64", b.layer("theirs", gzipped))
	if err := WriteLayout(t.Context(), dir, root, "theirs", b.s, nil); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, indexFile)
	for _, extra := range []string{`{"annotations":{"com.example":"kept"},`, `{"com.example.field":[1,2],`} {
		old, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(extra+string(old[1:])), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	err := SaveLayout(t.Context(), dir, b.manifest("amd64", b.layer("ours", gzipped)), "app:1.0", b.s, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"com.example":"kept"`, `"com.example.field":[1,2]`, root.Digest.String()} {
		if !strings.Contains(string(got), want) {
			t.Errorf("%s is gone: %s", want, got)
		}
	}
}

// killWhileItHolds ends a process that has the lock on a layout. Nobody else would ever get
// it if that left something behind.
func killWhileItHolds(t *testing.T, dir string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestLayoutsAtOnce$")
	cmd.Env = append(os.Environ(), writeAsProcess+"="+dir)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if said, err := bufio.NewReader(out).ReadString('\n'); err != nil || said != "held\n" {
		t.Fatalf("%q, %v", said, err)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // tells that it was killed
}

func holdForEver(t *testing.T, dir string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	r, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := lockLayout(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	fmt.Println("held")
	<-t.Context().Done()
}

// writeAsProcess is set for the processes that TestLayoutsAtOnce starts.
const writeAsProcess = "DOCKCHAIN_TEST_WRITES"

// Exports into one directory, by goroutines and by processes, lose no image and no byte.
func TestLayoutsAtOnce(t *testing.T) {
	write := func(dir, name string) error {
		b := newBuilder(t)
		return SaveLayout(t.Context(), dir, b.manifest("amd64", b.layer("shared", gzipped), b.layer(name, gzipped)), name, b.s, nil)
	}
	if dir := os.Getenv(writeAsProcess); dir != "" && os.Getenv(writeAsProcess+"_TAG") == "" {
		holdForEver(t, dir)
	} else if dir != "" {
		if err := write(dir, "process"+filepath.Base(t.TempDir())+":"+os.Getenv(writeAsProcess+"_TAG")); err != nil {
			t.Fatal(err)
		}
		return
	}
	dir := filepath.Join(t.TempDir(), "layout")
	killWhileItHolds(t, dir)
	var all sync.WaitGroup
	for _, tag := range []string{"a", "b"} {
		all.Go(func() {
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestLayoutsAtOnce$")
			cmd.Env = append(os.Environ(), writeAsProcess+"="+dir, writeAsProcess+"_TAG="+tag)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("process %s: %v\n%s", tag, err, out)
			}
		})
	}
	for _, tag := range []string{"1", "2", "3", "4"} {
		all.Go(func() {
			if err := write(dir, "app:"+tag); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	names := listed(t, dir)
	if len(names) != 6 {
		t.Errorf("of 6 images there are %q", names)
	}
	for _, n := range names {
		_, full, _ := strings.Cut(n, " ")
		if _, err := ReadLayout(t.Context(), dir, full, newStore(t), nil); err != nil {
			t.Errorf("%s: %v", full, err)
		}
	}
}

func TestNamedArchive(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	root := b.manifest("amd64", b.layer("x", gzipped))
	for name, want := range map[string][]string{"1.0": nil, "app:1.0": {"app:1.0"}, "": nil} {
		var tar bytes.Buffer
		if err := WriteNamedArchive(t.Context(), &tar, root, name, nil, b.s, nil); err != nil {
			t.Fatal(err)
		}
		tree, err := indexTar(t.Context(), bytes.NewReader(tar.Bytes()), int64(tar.Len()))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, itemsOf(t, tree)[0].RepoTags); diff != "" {
			t.Errorf("%q: %s", name, diff)
		}
		all, err := readIndex(tree)
		if err != nil || all[0].Annotations[ocispec.AnnotationRefName] != name {
			t.Errorf("%q: %v, %v", name, all, err)
		}
	}
}

func TestInvalidNames(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"", "UPPER:1", "app@sha256:" + strings.Repeat("a", 64), "a b", strings.Repeat("a", 64)} {
		if got, err := DockerName(name); !errors.Is(err, image.ErrBadReference) {
			t.Errorf("DockerName(%q) = %q, %v", name, got, err)
		}
	}
	for _, name := range []string{"", "a b", ":1", "-", "a//b", strings.Repeat("a", 600)} {
		if err := CheckRefName(name); !errors.Is(err, image.ErrBadReference) {
			t.Errorf("CheckRefName(%q): %v", name, err)
		}
	}
	for _, name := range []string{"1.0", "app:1.0", "quay.io:443/org/app:1.0", "Stable-2"} {
		if err := CheckRefName(name); err != nil {
			t.Error(err)
		}
	}
}

// manifest.json lists only loadable images, and only files that are in the archive.
func TestArchiveNamesOnlyWhatIsInIt(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	old := ocispec.Manifest{MediaType: ocispec.MediaTypeImageManifest, Config: b.put(ocispec.MediaTypeImageConfig, []byte("{}")), Layers: []ocispec.Descriptor{b.put("application/vnd.cncf.helm.chart.meta.v1+json", []byte("name: x"))}}
	old.SchemaVersion = 2
	foreign := b.layer("windows", gzipped)
	foreign.MediaType = foreignLayer
	all := shapes(b)
	for name, c := range map[string]struct {
		root     image.Descriptor
		loadable error
	}{
		"artifact with the config type of images": {b.putJSON(old.MediaType, old), api.ErrArtifact},
		"layers elsewhere":                        {all["foreign layer"], ErrElsewhere},
		"foreign layers that are here":            {b.manifest("amd64", foreign), nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, _, err := Loadable(t.Context(), c.root, nil, b.s); !errors.Is(err, c.loadable) {
				t.Errorf("Loadable: %v, want %v", err, c.loadable)
			}
			tar := archiveOf(t, c.root, b.s)
			tree, err := indexTar(t.Context(), bytes.NewReader(tar), int64(len(tar)))
			if err != nil {
				t.Fatal(err)
			}
			if ok, err := exists(tree, archiveFile); ok != (c.loadable == nil) || err != nil {
				t.Fatalf("manifest.json is there: %v, %v", ok, err)
			}
			if c.loadable != nil {
				return
			}
			for _, it := range itemsOf(t, tree) {
				for _, l := range it.Layers {
					if ok, err := exists(tree, l); !ok || err != nil {
						t.Errorf("%s is named and not there: %v", l, err)
					}
				}
			}
		})
	}
}

// If non-distributable layers are missing, manifest.json lists no layers rather than a subset.
func TestDockerArchiveOfWindows(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	var out bytes.Buffer
	if err := WriteDockerArchive(t.Context(), &out, shapes(b)["foreign layer"], "app:1", nil, b.s, nil); err != nil {
		t.Fatal(err)
	}
	tree, err := indexTar(t.Context(), bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	for _, it := range itemsOf(t, tree) {
		if len(it.Layers) != 0 || !slices.Equal(it.RepoTags, []string{"app:1"}) {
			t.Errorf("manifest.json has %+v", it)
		}
	}
}

func FuzzLayoutIndex(f *testing.F) {
	f.Add([]byte(`{"schemaVersion":2,"manifests":[{"digest":"sha256:00","annotations":{"org.opencontainers.image.ref.name":"1.0"}}],"x":1}`), "app:1.0", true)
	f.Add([]byte(`{"manifests":null}`), "1.0", false)
	root := image.Descriptor{MediaType: ocispec.MediaTypeImageManifest, Digest: "sha256:" + digest.Digest(strings.Repeat("a", 64)), Size: 1}
	f.Fuzz(func(t *testing.T, b []byte, name string, chosen bool) {
		x, err := parseLayoutIndex(b)
		if err != nil {
			return
		}
		n := nameAsSaved(name)
		if chosen {
			n = nameAsChosen(name)
		}
		got, err := x.with(root, n, chosen)
		if err != nil {
			t.Fatal(err)
		}
		again, err := parseLayoutIndex(got)
		if err != nil {
			t.Fatalf("%s: %v", got, err)
		}
		if !slices.ContainsFunc(again.entries, func(e layoutEntry) bool { return e.digest == root.Digest }) {
			t.Errorf("the image is not in %s", got)
		}
	})
}
