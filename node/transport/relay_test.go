package transport

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func tarOf(t testing.TB, files ...*tar.Header) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range files {
		content := h.PAXRecords["TEST.content"]
		h.PAXRecords, h.Size, h.Mode = nil, int64(len(content)), 0o644
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, content); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func text(name, content string) *tar.Header {
	return &tar.Header{Typeflag: tar.TypeReg, Name: name, PAXRecords: map[string]string{"TEST.content": content}}
}

// cutOff is a stream that breaks off.
type cutOff struct{ io.Reader }

func (c cutOff) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func TestRelayFindsAllNames(t *testing.T) {
	t.Parallel()
	const manifest = `[{"Config":"c.json","RepoTags":["debian:12","quay.io/org/app:1"],"Layers":[]}]`
	for name, c := range map[string]struct {
		files []*tar.Header
		want  []string
	}{
		"docker":        {[]*tar.Header{text("./manifest.json", manifest)}, []string{"debian:12", "quay.io/org/app:1"}},
		"old docker":    {[]*tar.Header{text("repositories", `{"debian":{"12":"x","13":"x"}}`)}, []string{"debian:12", "debian:13"}},
		"layout":        {[]*tar.Header{text("index.json", `{"manifests":[{"annotations":{"org.opencontainers.image.ref.name":"12","io.containerd.image.name":"docker.io/library/debian:12"}}]}`)}, []string{"debian:12"}},
		"both":          {[]*tar.Header{text("manifest.json", manifest), text("index.json", `{"manifests":[{"annotations":{"io.containerd.image.name":"docker.io/library/other:1"}}]}`)}, []string{"debian:12", "other:1", "quay.io/org/app:1"}},
		"none":          {[]*tar.Header{text("x", "")}, nil},
		"said twice":    {[]*tar.Header{text("manifest.json", manifest), text("manifest.json", `[{"Config":"c.json","RepoTags":["evil:1"]}]`)}, []string{"refused"}},
		"by a link":     {[]*tar.Header{text("x", manifest), {Typeflag: tar.TypeLink, Name: "manifest.json", Linkname: "x"}}, []string{"refused"}},
		"below a link":  {[]*tar.Header{{Typeflag: tar.TypeSymlink, Name: "d", Linkname: "."}, text("d/manifest.json", manifest)}, []string{"refused"}},
		"out of it":     {[]*tar.Header{text("x/../manifest.json", manifest)}, []string{"refused"}},
		"a key twice":   {[]*tar.Header{text("manifest.json", `[{"Config":"c","RepoTags":["a:1"],"repotags":["b:1"]}]`)}, []string{"refused"}},
		"a device":      {[]*tar.Header{{Typeflag: tar.TypeChar, Name: "manifest.json"}}, []string{"refused"}},
		"more after it": {[]*tar.Header{text("manifest.json", manifest+`[]`)}, []string{"refused"}},
	} {
		got, err := Relay(t.Context(), bytes.NewReader(tarOf(t, c.files...)), io.Discard)
		names := []string{"refused"}
		if err == nil {
			names = got.Names
		}
		if diff := cmp.Diff(c.want, names); diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
	}
}

// No input makes Relay write a tar trailer before End.
func FuzzRelay(f *testing.F) {
	plain := tarOf(f, text("manifest.json", `[{"Config":"c.json","RepoTags":["debian:12"],"Layers":["l.tar"]}]`), text("l.tar", "x"))
	f.Add(plain)
	f.Add(append(slices.Clone(plain), plain...))
	f.Add(append(slices.Clone(plain), make([]byte, 1<<12)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		var out bytes.Buffer
		sent, err := Relay(t.Context(), bytes.NewReader(b), &out)
		for tr := tar.NewReader(cutOff{bytes.NewReader(out.Bytes())}); ; {
			if _, err := tr.Next(); errors.Is(err, io.EOF) {
				t.Fatal("an end was passed on")
			} else if err != nil {
				break
			}
		}
		if err != nil {
			return
		}
		if err := sent.End(); err != nil {
			t.Fatal(err)
		}
		again, err := Relay(t.Context(), bytes.NewReader(out.Bytes()), io.Discard)
		if err != nil || !slices.Equal(again.Names, sent.Names) {
			t.Fatalf("%q became %v, %v", sent.Names, again, err)
		}
	})
}
