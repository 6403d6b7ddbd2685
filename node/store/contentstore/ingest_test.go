package contentstore

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"
)

func TestOpenIngestFindsTheFurthestFile(t *testing.T) {
	t.Parallel()
	f, d := newFixture(t), digest.FromString("abcd")
	ingest := func(ref, data string) {
		dir := filepath.Join(f.dir, "ingest", digest.FromString(ref).Encoded())
		f.must(os.MkdirAll(dir, 0o755))
		f.must(os.WriteFile(filepath.Join(dir, "ref"), []byte(ref), 0o644))
		f.must(os.WriteFile(filepath.Join(dir, "data"), []byte(data), 0o644))
	}
	want := func(data string) {
		t.Helper()
		var got []byte
		if file, ok := f.OpenIngest(d); ok {
			defer file.Close()
			got, _ = io.ReadAll(file)
		}
		if string(got) != data {
			t.Errorf("got %q, want %q", got, data)
		}
	}
	want("")
	ingest("k8s.io/1/layer-"+layer.String(), "another layer")
	want("")
	ingest("k8s.io/2/layer-"+d.String(), "abc")
	ingest("moby/3/layer-"+d.String(), "a")
	want("abc")
	f.write(d, []byte("abcd"))
	want("abcd")
}
