package attachments

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Any request yields either an error or an attachment that may be served.
func FuzzAnswer(f *testing.F) {
	given := digest.FromString("given")
	s, err := Open(Config{Home: f.TempDir(), Kind: "k", MayServe: func(d digest.Digest) (bool, bool) { return d == given, false }}, Deps{})
	for _, text := range []string{"given", "kept back"} {
		d, perr := s.Put([]byte(text))
		if err != nil || perr != nil {
			f.Fatal(err, perr)
		}
		f.Add(peers.Encode(request{Digest: d, Insist: true}))
	}
	f.Add([]byte(`{"digest":"sha256:../../peer.key"}`))
	f.Fuzz(func(t *testing.T, req []byte) {
		if b, err := s.handle(t.Context(), "", req); err == nil && string(b) != "given" {
			t.Errorf("%s gets %q", req, b)
		}
	})
}

func TestOpenRemovesOnlyTornWrites(t *testing.T) {
	t.Parallel()
	torn := "." + digest.FromString("text").Encoded() + ".123.part"
	for name, wantKept := range map[string]bool{torn: false, "notes.txt": true} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(Config{Home: filepath.Dir(dir), Kind: filepath.Base(dir)}, Deps{}); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != wantKept {
			t.Errorf("%s: kept = %t, want %t", name, err == nil, wantKept)
		}
	}
}
