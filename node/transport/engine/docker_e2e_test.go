//go:build e2e

package engine

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
)

// TestDocker runs the tests that need a real Engine. They share one.
func TestDocker(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	sandbox.StartDocker(t)
	t.Run("Version", testVersion)
	t.Run("LoadAndRun", testLoadAndRun)
	t.Run("ImportIsRepeatable", testImportIsRepeatable)
	t.Run("LoadPicksThePlatform", testLoadPicksThePlatform)
	t.Run("LoadWithoutName", testLoadWithoutName)
	t.Run("LoadOfWhatIsRefusedAtTheEnd", testLoadOfWhatIsRefusedAtTheEnd)
	t.Run("AbsentImages", testAbsentImages)
	t.Run("WhatTheEngineCannotTake", testWhatTheEngineCannotTake)
	t.Run("RunEndsWithItsContext", testRunEndsWithItsContext)
}

// open connects to the sandbox's Engine.
func open(t *testing.T) *Engine {
	t.Helper()
	e, err := Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return e
}

// program is a static Linux binary that prints its arguments and exits with
// their number.
const programSource = `package main

import "os"

func main() {
	for _, a := range os.Args[1:] {
		os.Stdout.WriteString(a + "\n")
	}
	os.Stderr.WriteString("noise\n")
	os.Exit(len(os.Args) - 1)
}
`

var program = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "dockchain-engine-test")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	src, bin := filepath.Join(dir, "main.go"), filepath.Join(dir, "main")
	if err := os.WriteFile(src, []byte(programSource), 0o600); err != nil {
		return nil, err
	}
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", bin, src)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+runtime.GOARCH)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, errors.Join(err, errors.New(string(out)))
	}
	return os.ReadFile(bin)
})

// runnable makes an image of the program, with layers on top.
func (m maker) runnable(mediaType string, more ...layer) image.Descriptor {
	m.t.Helper()
	bin, err := program()
	if err != nil {
		m.t.Fatal(err)
	}
	return m.image(runtime.GOARCH, append([]layer{m.file(mediaType, "main", bin)}, more...)...)
}

// forget removes an image when the test is over.
func forget(t *testing.T, e *Engine, ref string) {
	t.Helper()
	t.Cleanup(func() {
		// The test's own context has ended by now.
		if err := e.Remove(context.WithoutCancel(t.Context()), ref); err != nil && !errors.Is(err, api.ErrNoSuchImage) {
			t.Error(err)
		}
	})
}

func testVersion(t *testing.T) {
	t.Parallel()
	v, err := open(t).Version(t.Context())
	if err != nil || v == "" {
		t.Errorf("version %q, %v", v, err)
	}
}

func testLoadAndRun(t *testing.T) {
	t.Parallel()
	e := open(t)
	for _, mediaType := range []string{ocispec.MediaTypeImageLayer, ocispec.MediaTypeImageLayerGzip, ocispec.MediaTypeImageLayerZstd} {
		t.Run(mediaType, func(t *testing.T) {
			t.Parallel()
			m := newMaker(t)
			extra := m.file(mediaType, "note", []byte("note"))
			root := m.runnable(mediaType, extra, extra)
			name := own + "load:" + strings.ReplaceAll(strings.TrimPrefix(mediaType, "application/vnd.oci.image.layer.v1."), "+", "-")
			forget(t, e, name)
			id, err := e.Load(t.Context(), root, name, m.s, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			for ref, args := range map[string][]string{name: {"hello", "world"}, id: {}} {
				out, exit, err := e.Run(t.Context(), ref, args...)
				if err != nil {
					t.Fatal(err)
				}
				want := strings.Join(append(args, ""), "\n")
				if len(args) == 0 {
					want = ""
				}
				if out != want || exit != len(args) {
					t.Errorf("run %s %q: printed %q, exit %d", ref, args, out, exit)
				}
			}
		})
	}
}

func testImportIsRepeatable(t *testing.T) {
	t.Parallel()
	e := open(t)
	m := newMaker(t)
	root := m.runnable(ocispec.MediaTypeImageLayerGzip, m.file(ocispec.MediaTypeImageLayerGzip, "x", []byte("x")))
	name, other := own+"import:1.0", own+"import:2.0"
	config := configOf(t, root, m.s)
	id := config
	if sandbox.Current() == sandbox.Sid { // containerd's image store names an image after its manifest
		id = root.Digest
	}
	for _, n := range []string{name, other} { // a second tag must not come along
		forget(t, e, n)
		if got, err := e.Load(t.Context(), root, n, m.s, nil, nil); err != nil || got != id.String() {
			t.Fatalf("Load() = %s, %v; want %s", got, err, id)
		}
	}
	var first image.Descriptor
	for i, ref := range []string{name, name, "docker.io/" + name, other, id.String(), id.Encoded()[:16]} {
		dst := newMaker(t)
		var bytes int64
		got, err := e.Import(t.Context(), ref, dst.s, func(_ string, done, total int64) {
			if done == total {
				bytes += done
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			first = got
		}
		if diff := cmp.Diff(first, got); diff != "" {
			t.Errorf("import %s: %s", ref, diff)
		}
		if c := configOf(t, got, dst.s); c != config {
			t.Errorf("config is %s, was %s", c, config)
		}
		img, err := image.Walk(t.Context(), got, transport.Documents(dst.s))
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range img.Blobs {
			if err := dst.s.Verify(t.Context(), b.Digest); err != nil {
				t.Error(err)
			}
		}
		if img.Layers() != 2 || bytes == 0 {
			t.Errorf("%d layers, %d bytes reported", img.Layers(), bytes)
		}
	}
}

func testLoadPicksThePlatform(t *testing.T) {
	t.Parallel()
	e := open(t)
	m := newMaker(t)
	mine, other := m.runnable(ocispec.MediaTypeImageLayerGzip), m.image("s390x", m.file(ocispec.MediaTypeImageLayerGzip, "main", []byte("s390x")))
	mine.Platform = &ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH}
	other.Platform = &ocispec.Platform{OS: "linux", Architecture: "s390x"}
	index := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex, Manifests: []image.Descriptor{other, mine}}
	index.SchemaVersion = 2
	root := m.putJSON(index.MediaType, index)

	name := own + "platform:mine"
	forget(t, e, name)
	if _, err := e.Load(t.Context(), root, name, m.s, nil, nil); err != nil {
		t.Fatal(err)
	}
	if out, _, err := e.Run(t.Context(), name, "ran"); err != nil || out != "ran\n" {
		t.Errorf("printed %q, %v", out, err)
	}
	foreign := own + "platform:s390x"
	forget(t, e, foreign)
	id, err := e.Load(t.Context(), root, foreign, m.s, other.Platform, nil)
	if err != nil {
		t.Fatal(err)
	}
	if c := configOf(t, other, m.s); id != c.String() && id != root.Digest.String() {
		t.Errorf("id %s is neither config %s nor index", id, c)
	}
	_, err = e.Load(t.Context(), root, "", m.s, &ocispec.Platform{OS: "linux", Architecture: "mips"}, nil)
	if !errors.Is(err, image.ErrNoPlatform) {
		t.Errorf("platform that is not there: %v", err)
	}
}

func testLoadWithoutName(t *testing.T) {
	t.Parallel()
	e := open(t)
	m := newMaker(t)
	root := m.runnable(ocispec.MediaTypeImageLayerGzip, m.file(ocispec.MediaTypeImageLayerGzip, "nameless", []byte("x")))
	id, err := e.Load(t.Context(), root, "", m.s, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := e.Remove(t.Context(), id); err != nil {
		t.Error(err)
	}
	if _, err := e.Import(t.Context(), id, m.s, nil); !errors.Is(err, api.ErrNoSuchImage) {
		t.Errorf("import after remove: %v", err)
	}
}

// refusedAtTheEnd is an image that arrives whole and is not accepted then.
type refusedAtTheEnd struct{ transport.Source }

var errNotAccepted = errors.New("not accepted")

func (s refusedAtTheEnd) Arrive(d digest.Digest) (io.ReadCloser, error) { return s.Open(d) }

func (refusedAtTheEnd) Accepted() error { return errNotAccepted }

func testLoadOfWhatIsRefusedAtTheEnd(t *testing.T) {
	t.Parallel()
	e := open(t)
	m := newMaker(t)
	root := m.runnable(ocispec.MediaTypeImageLayerGzip, m.file(ocispec.MediaTypeImageLayerGzip, "refused", []byte("x")))
	name := own + "refused:1.0"
	forget(t, e, name)
	if _, err := e.Load(t.Context(), root, name, refusedAtTheEnd{m.s}, nil, nil); !errors.Is(err, errNotAccepted) {
		t.Errorf("load: %v", err)
	}
	for _, ref := range []string{name, configOf(t, root, m.s).String(), root.Digest.String()} {
		if _, err := e.Import(t.Context(), ref, m.s, nil); !errors.Is(err, api.ErrNoSuchImage) {
			t.Errorf("the Engine has %s: %v", ref, err)
		}
	}
}

func testAbsentImages(t *testing.T) {
	t.Parallel()
	e := open(t)
	m := newMaker(t)
	nothing := own + "nothing:0"
	if _, err := e.Import(t.Context(), nothing, m.s, nil); !errors.Is(err, api.ErrNoSuchImage) {
		t.Errorf("import: %v", err)
	}
	if _, _, err := e.Run(t.Context(), nothing); !errors.Is(err, api.ErrNoSuchImage) {
		t.Errorf("run: %v", err)
	}
	if err := e.Remove(t.Context(), nothing); !errors.Is(err, api.ErrNoSuchImage) {
		t.Errorf("remove: %v", err)
	}
	if _, err := e.Import(t.Context(), "../containers/json", m.s, nil); err == nil {
		t.Error("import of a path worked")
	}
}

func testWhatTheEngineCannotTake(t *testing.T) {
	t.Parallel()
	e := open(t)
	m := newMaker(t)
	lie := m.file(ocispec.MediaTypeImageLayerGzip, "main", []byte("truth"))
	lie.diffID = m.file(ocispec.MediaTypeImageLayer, "main", []byte("lie")).diffID
	artifact := ocispec.Manifest{MediaType: ocispec.MediaTypeImageManifest, ArtifactType: "text/plain", Config: m.put(ocispec.MediaTypeEmptyJSON, []byte("{}")), Layers: []image.Descriptor{m.put("text/plain", []byte("x"))}}
	artifact.SchemaVersion = 2
	rotten := m.file(ocispec.MediaTypeImageLayerGzip, "main", []byte("good"))
	if err := errors.Join(os.Remove(m.s.Path(rotten.Digest)), os.WriteFile(m.s.Path(rotten.Digest), make([]byte, rotten.Size), 0o600)); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		root image.Descriptor
		as   string
		want error
	}{
		"layer is not its diff id": {m.image(runtime.GOARCH, lie), "", ErrRefused},
		"artifact":                 {m.putJSON(artifact.MediaType, artifact), "", image.ErrNoPlatform},
		"artifact that is told so": {m.putJSON(artifact.MediaType, artifact), "", api.ErrArtifact},
		"rotten layer":             {m.image(runtime.GOARCH, rotten), "", api.ErrCorruptFile},
		"bad name":                 {m.runnable(ocispec.MediaTypeImageLayerGzip), "UPPER", image.ErrBadReference},
	} {
		t.Run(name, func(t *testing.T) {
			id, err := e.Load(t.Context(), c.root, c.as, m.s, nil, nil)
			if err == nil || c.want != nil && !errors.Is(err, c.want) {
				t.Errorf("got %q, %v, want %v", id, err, c.want)
			}
		})
	}
}

func testRunEndsWithItsContext(t *testing.T) {
	t.Parallel()
	e := open(t)
	m := newMaker(t)
	name := own + "cancel:1"
	forget(t, e, name)
	if _, err := e.Load(t.Context(), m.runnable(ocispec.MediaTypeImageLayer, m.file(ocispec.MediaTypeImageLayer, "c", []byte("c"))), name, m.s, nil, nil); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := e.Run(ctx, name); !errors.Is(err, context.Canceled) {
		t.Errorf("run: %v", err)
	}
	if _, err := e.Import(ctx, name, m.s, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("import: %v", err)
	}
}

func configOf(t *testing.T, root image.Descriptor, src transport.Source) digest.Digest {
	t.Helper()
	b, err := transport.Documents(src)(t.Context(), root)
	if err != nil {
		t.Fatal(err)
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil {
		t.Fatal(err)
	}
	return doc.Config.Digest
}
