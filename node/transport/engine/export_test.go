package engine

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upstream"
)

// fakeStore answers as Docker 27 does with the containerd image store: only its archives show that blobs are missing.
type fakeStore struct {
	maker
	images []storedImage
}

type storedImage struct {
	manifest image.Descriptor
	origin   string // HOST/REPO
	noBlobs  bool   // exports have only the manifest
	notFound bool   // exports fail with 404
}

func (m maker) small(content string) image.Descriptor {
	return m.image("amd64", m.file(ocispec.MediaTypeImageLayerGzip, "main", []byte(content)))
}

func (m maker) content(d digest.Digest) []byte {
	b, err := os.ReadFile(m.s.Path(d))
	if err != nil {
		m.t.Error(err)
	}
	return b
}

func (s fakeStore) open() *Engine {
	s.t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("/_ping", func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Api-Version", "1.47") })
	var list []any
	for _, img := range s.images {
		id := img.manifest.Digest.String()
		item := map[string]any{"Id": id, "Size": 1, "RepoDigests": []string{img.origin + "@" + id}}
		mux.Handle("/v1.47/images/"+id+"/json", jsonHandler(item))
		list = append(list, item)
	}
	mux.Handle("/v1.47/images/json", jsonHandler(list))
	mux.HandleFunc("/v1.47/images/get", s.serveArchive)
	server := httptest.NewServer(mux)
	s.t.Cleanup(server.Close)
	e, err := Over(s.t.Context(), func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", server.Listener.Addr().String())
	})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { e.Close() })
	return e
}

func jsonHandler(v any) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(v) }
}

func (s fakeStore) serveArchive(w http.ResponseWriter, r *http.Request) {
	files := map[string][]byte{ocispec.ImageLayoutFile: []byte(image.LayoutJSON)}
	var roots []image.Descriptor
	var listed []dockerManifest
	for _, img := range s.images {
		if !slices.Contains(r.URL.Query()["names"], img.manifest.Digest.String()) {
			continue
		}
		files[blobPath(img.manifest)] = s.content(img.manifest.Digest)
		doc, err := image.Parse("", files[blobPath(img.manifest)])
		if err != nil || img.notFound {
			http.Error(w, "content digest: not found", http.StatusNotFound)
			return
		}
		roots = append(roots, img.manifest)
		listed = append(listed, dockerManifest{Config: blobPath(*doc.Config), Layers: layerPaths(doc)})
		if !img.noBlobs {
			for _, d := range append(doc.Layers, *doc.Config) {
				files[blobPath(d)] = s.content(d.Digest)
			}
		}
	}
	files[ocispec.ImageIndexFile], _ = json.Marshal(map[string]any{"schemaVersion": 2, "manifests": roots})
	files[dockerManifestFile], _ = json.Marshal(listed)
	_, _ = w.Write(tarOf(files))
}

func tarOf(files map[string][]byte) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for name, content := range files {
		_ = w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))})
		_, _ = w.Write(content)
	}
	_ = w.Close()
	return b.Bytes()
}

// registry serves the maker's blobs, or zeros in their place, and counts the requests.
func (m maker) registry(damaged bool, requests *atomic.Int32) (host string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		d, err := digest.Parse(path.Base(r.URL.Path))
		if err != nil {
			return
		}
		b := m.content(d)
		if strings.Contains(r.URL.Path, "/manifests/") {
			w.Header().Set("Content-Type", ocispec.MediaTypeImageManifest)
		} else if damaged {
			clear(b)
		}
		_, _ = w.Write(b)
	}))
	m.t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestImageWithoutBlobs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		local, badLocal, pulled, badRegistry bool
		downloads                            bool
		want                                 error
	}{
		"on the node":             {local: true, pulled: true},
		"in the registry":         {pulled: true, downloads: true},
		"damaged on the node":     {badLocal: true, pulled: true, downloads: true},
		"damaged in the registry": {pulled: true, badRegistry: true, downloads: true, want: api.ErrMissingBlobs},
		"built here":              {want: api.ErrMissingBlobs},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMaker(t)
			var requests atomic.Int32
			img := storedImage{manifest: m.small(name), noBlobs: true}
			img.origin = m.registry(c.badRegistry, &requests) + "/org/app"
			if c.pulled {
				img.manifest.Annotations = map[string]string{sourceAnnotation + "127.0.0.1": "org/other,org/app"}
			}
			id := img.manifest.Digest
			from := transport.Fallback{Registries: upstream.New(upstream.Config{})}
			defer from.Registries.Close()
			if c.local {
				from.Local = m.s.Open
			} else if c.badLocal {
				from.Local = func(digest.Digest) (*os.File, error) { return m.s.Open(id) }
			}
			e := fakeStore{m, []storedImage{img}}.open().WithFallback(from)

			var saved bytes.Buffer
			if err := e.SaveArchive(t.Context(), id.String(), &saved); !errors.Is(err, c.want) {
				t.Errorf("SaveArchive() = %v, want %v", err, c.want)
			}
			_, err := transport.ReadStream(t.Context(), &saved, "", newMaker(t).s, nil)
			if (err == nil) != (c.want == nil) {
				t.Errorf("reading the saved archive: %v", err)
			}
			root, err := e.Import(t.Context(), id.String(), newMaker(t).s, nil)
			if !errors.Is(err, c.want) || err == nil && root.Digest != id {
				t.Errorf("Import() = %s, %v, want %v", root.Digest, err, c.want)
			}
			if err := hashAll(t, e)[id]; !errors.Is(err, c.want) || IsAltered(err) {
				t.Errorf("Hash() found %v, want %v", err, c.want)
			}
			if n := requests.Load(); (n > 0) != c.downloads {
				t.Errorf("the registry got %d requests", n)
			}
		})
	}
}

// emptyRegistries answers every request with 404, and counts them.
type emptyRegistries struct{ requests atomic.Int32 }

func (e *emptyRegistries) RoundTrip(r *http.Request) (*http.Response, error) {
	e.requests.Add(1)
	return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody, Request: r}, nil
}

func TestAssembleHidesLocalNames(t *testing.T) {
	t.Parallel()
	manifest := newMaker(t).small("app")
	debian := []string{"docker.io/library/debian"}
	for _, c := range []struct {
		name       string
		pulledFrom []string
		asks       bool
	}{
		{"secret", nil, false},
		{"team/secret", nil, false},
		{"hub.example/app", nil, true},
		{"debian", debian, true},
		{"secret", debian, false},
		{"hub.example/secret", debian, false},
	} {
		var registries emptyRegistries
		from := transport.Fallback{Registries: upstream.New(upstream.Config{Transport: &registries})}
		t.Cleanup(func() { from.Registries.Close() })
		img := Image{Origins: []string{c.name + "@" + manifest.Digest.String()}, pulledFrom: c.pulledFrom}
		err := newCompleter(io.Discard, img, from).assemble(t.Context(), manifest, "")
		if n := registries.requests.Load(); !errors.Is(err, api.ErrMissingBlobs) || (n > 0) != c.asks {
			t.Errorf("%s, pulled from %q: %d requests, %v", c.name, c.pulledFrom, n, err)
		}
	}
}

func hashAll(t *testing.T, e *Engine) map[digest.Digest]error {
	t.Helper()
	all, err := e.Images(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	found := map[digest.Digest]error{}
	err = e.Hash(t.Context(), all, nil, func(img Image, _ transport.Passed, err error) { found[img.ID] = err })
	if err != nil || len(found) != len(all) {
		t.Fatalf("hashed %d of %d images: %v", len(found), len(all), err)
	}
	return found
}

func TestBadImageSpoilsNoOther(t *testing.T) {
	t.Parallel()
	m := newMaker(t)
	for _, bad := range []storedImage{{noBlobs: true}, {notFound: true}} {
		bad.manifest = m.small("bad")
		s := fakeStore{m, []storedImage{bad, {manifest: m.small("a")}, {manifest: m.small("b")}}}
		for id, err := range hashAll(t, s.open()) {
			var want error
			if id == bad.manifest.Digest {
				want = api.ErrIncompleteImage
			}
			if !errors.Is(err, want) {
				t.Errorf("next to %+v, %s has the error %v, want %v", bad, id, err, want)
			}
		}
	}
}

func TestArchiveEndsWithAnError(t *testing.T) {
	t.Parallel()
	sent := append(tarOf(map[string][]byte{"blobs/sha256/00": {1}}), `{"error":"unexpected digest"}`...)
	err := newCompleter(io.Discard, Image{}, transport.Fallback{}).complete(t.Context(), bytes.NewReader(sent))
	if !errors.Is(err, api.ErrIncompleteImage) || !strings.Contains(err.Error(), "unexpected digest") {
		t.Errorf("complete() = %v", err)
	}
}

func FuzzCompleter(f *testing.F) {
	f.Add(tarOf(map[string][]byte{dockerManifestFile: []byte(`[{"Config":"c","Layers":["l"]}]`), "c": []byte("{}")}))
	f.Fuzz(func(t *testing.T, sent []byte) {
		_ = newCompleter(io.Discard, Image{}, transport.Fallback{}).complete(t.Context(), bytes.NewReader(sent))
	})
}

func TestIsAltered(t *testing.T) {
	t.Parallel()
	id := digest.FromString("layer").Encoded()
	gone := func(file string) error { return fmt.Errorf("open %s: no such file or directory", file) }
	for _, c := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{api.ErrCorruptFile, true},
		{errors.New(`file integrity checksum failed for "bin/sh"`), true},
		{gone("/var/lib/docker/overlay2/" + id + "/merged/bin/sh"), true},
		{gone("/var/lib/docker/overlay2/" + id[:25] + "/diff/tmp/file"), true},
		{gone("/var/lib/docker/vfs/dir/" + id + "/bin/sh"), true},
		{gone("/scratch/docker-export-1/" + id + "/layer.tar"), false},
		{gone("/var/lib/containerd/io.containerd.content.v1.content/blobs/sha256/" + id), false},
		{errors.New("dial unix /run/containerd/containerd.sock: connect: no such file or directory"), false},
		{&fs.PathError{Op: "mkdir", Path: "/scratch/dockchain-verify-1", Err: syscall.ENOENT}, false},
		{fmt.Errorf("%w: the registry says: integrity checksum failed", api.ErrMissingBlobs), false},
	} {
		if got := IsAltered(c.err); got != c.want {
			t.Errorf("IsAltered(%v) = %v", c.err, got)
		}
	}
}
