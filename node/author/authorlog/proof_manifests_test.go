package authorlog

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

func FuzzManifestsIn(f *testing.F) {
	f.Add([]byte(`{"schemaVersion":2}`))
	f.Add([]byte("{}\nmanifest:e30=.\nmanifest:?.manifest:"))
	f.Fuzz(func(t *testing.T, b []byte) {
		for d, manifest := range ManifestsIn(b) {
			if d.Algorithm().FromBytes(manifest) != d {
				t.Errorf("%q is listed as %s", manifest, d)
			}
		}
		p := api.LedgerProof{Proof: "{}", Dates: "dated:AAAA.\n"}
		AddManifest(&p, []byte("first"))
		b = b[:min(len(b), 1000)]
		AddManifest(&p, b)
		asJSON, err := json.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		file := p.Proof + "\n" + p.Dates + p.Manifests
		for _, text := range []string{file, string(asJSON), strings.ReplaceAll(file, "\n", "\r\n")} {
			if got := ManifestsIn([]byte(text))[digest.FromBytes(b)]; !bytes.Equal(got, b) {
				t.Errorf("%q has %q, want %q", text, got, b)
			}
		}
	})
}
