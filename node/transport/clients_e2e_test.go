//go:build e2e

package transport

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/image"
)

// TestSkopeo exchanges layouts and archives with skopeo.
func TestSkopeo(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	t.Run("ReadsOurs", testSkopeoReadsOurs)
	t.Run("Archives", testSkopeoArchives)
	t.Run("SharesALayout", testSkopeoSharesALayout)
	t.Run("PlainDir", testSkopeoPlainDir)
}

// skopeo runs the real one.
func skopeo(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "skopeo", append([]string{"--insecure-policy"}, args...)...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("skopeo %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

func testSkopeoReadsOurs(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	all := shapes(b)
	for _, shape := range []string{"one layer", "one layer twice", "zstd", "multi-platform"} {
		t.Run(shape, func(t *testing.T) {
			t.Parallel()
			root := all[shape]
			dir := filepath.Join(t.TempDir(), "layout")
			if err := WriteLayout(t.Context(), dir, root, "1.0", b.s, nil); err != nil {
				t.Fatal(err)
			}
			tar := writeTemp(t, archiveOf(t, root, b.s))
			for _, source := range []string{"oci:" + dir, "oci:" + dir + ":1.0", "oci-archive:" + tar} {
				copied := filepath.Join(t.TempDir(), "copy")
				skopeo(t, "copy", "--all", "--preserve-digests", source, "oci:"+copied+":x")
				got, err := ReadLayout(t.Context(), copied, "x", newStore(t), nil)
				if err != nil {
					t.Fatal(err)
				}
				assertRoot(t, got, root)
			}
			// manifest.json is another description of the same layers.
			copied := filepath.Join(t.TempDir(), "copy")
			skopeo(t, "copy", "docker-archive:"+tar+":app:1.0", "oci:"+copied+":x")
			if got, want := configOf(t, copied), configFrom(t, b, root); got != want {
				t.Errorf("config as docker-archive is %s, want %s", got, want)
			}
		})
	}
}

// configOf is the config digest of the one image of a layout.
func configOf(t *testing.T, dir string) string {
	t.Helper()
	s := newStore(t)
	root, err := ReadLayout(t.Context(), dir, "", s, nil)
	if err != nil {
		t.Fatal(err)
	}
	return configFrom(t, builder{t, s}, root)
}

func testSkopeoArchives(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	base := b.layer("base", uncompressed)
	root := b.manifest("amd64", base, b.layer("top", uncompressed), base)
	dir := filepath.Join(t.TempDir(), "layout")
	if err := WriteLayout(t.Context(), dir, root, "", b.s, nil); err != nil {
		t.Fatal(err)
	}
	tars := t.TempDir()
	skopeo(t, "copy", "oci:"+dir, "oci-archive:"+tars+"/oci.tar:app:1.0")
	skopeo(t, "copy", "oci:"+dir, "docker-archive:"+tars+"/docker.tar:app:1.0")
	for name, ref := range map[string]string{"oci.tar": "app:1.0", "docker.tar": "app:1.0"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			content, err := os.ReadFile(filepath.Join(tars, name))
			if err != nil {
				t.Fatal(err)
			}
			got, s, err := readBoth(t, content, ref)
			if err != nil {
				t.Fatal(err)
			}
			if got, want := configFrom(t, builder{t, s}, got), configFrom(t, b, root); got != want {
				t.Errorf("config %s, want %s", got, want)
			}
		})
	}
}

// Images of several repositories are in one layout, with one that skopeo adds, and each is
// found there by its name.
func testSkopeoSharesALayout(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	app, web := b.manifest("amd64", b.layer("app", gzipped)), b.manifest("amd64", b.layer("web", gzipped))
	dir := filepath.Join(t.TempDir(), "layout")
	save := func(root image.Descriptor, name string) {
		t.Helper()
		if err := SaveLayout(t.Context(), dir, root, name, b.s, nil); err != nil {
			t.Fatal(err)
		}
	}
	save(app, "app:1.0")
	skopeo(t, "copy", "oci:"+dir+":1.0", "oci:"+dir+":theirs")
	save(app, "app:1.0") // skopeo has one name for each image
	save(web, "team/web:1.0")
	for name, want := range map[string]image.Descriptor{"1.0": app, "theirs": app, "team/web:1.0": web} {
		got := skopeo(t, "inspect", "--format", "{{.Digest}}", "oci:"+dir+":"+name)
		if strings.TrimSpace(got) != want.Digest.String() {
			t.Errorf("%s is %s, want %s", name, got, want.Digest)
		}
	}
}

// podman uses manifest.json, and shows the full name.
func TestPodmanNamesOurs(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	b := newBuilder(t)
	for name, want := range map[string]string{"app:1.0": "docker.io/library/app:1.0", "team/app:1.0": "docker.io/team/app:1.0", "quay.io/org/app:1": "quay.io/org/app:1"} {
		var tar bytes.Buffer
		if err := WriteArchive(t.Context(), &tar, b.manifest("amd64", b.layer(name, gzipped)), name, nil, b.s, nil); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "podman", "load", "--quiet", "--input", writeTemp(t, tar.Bytes()))
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}

func testSkopeoPlainDir(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	for name, root := range shapes(b) {
		if name == "foreign layer" || name == "artifact" || name == "sha512" || name == "nested index" || name == "no layer" {
			continue // skopeo does not copy it
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			layout, dir := filepath.Join(t.TempDir(), "layout"), t.TempDir()
			if err := WriteLayout(t.Context(), layout, root, "", b.s, nil); err != nil {
				t.Fatal(err)
			}
			skopeo(t, "copy", "--all", "--preserve-digests", "oci:"+layout, "dir:"+dir)
			s := newStore(t)
			got, err := ReadLayout(t.Context(), dir, "", s, nil)
			if err != nil {
				t.Fatal(err)
			}
			assertRoot(t, got, root)
			assertImage(t, s, root, b.s)
		})
	}
}
