package cosign

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"
)

// What cosign 3 wrote, with keys made for it:
//
//	cosign sign --key simple.key --new-bundle-format=false --tlog-upload=false one.test/org/app@sha256:…
//	cosign sign --key bundle.key --tlog-upload=false one.test/org/app@sha256:…
func TestWrittenByCosign(t *testing.T) {
	t.Parallel()
	const repository, d = "one.test/org/app", digest.Digest("sha256:caa156adc38c2ff0b87bb9d41397d75b627e19fb99fbd82cfe98cdcb62e1c8bf")
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	simple, err := ReadSimple(read("simple.json"), string(read("simple.sig")))
	if err != nil {
		t.Fatal(err)
	}
	bundle, err := ReadBundle(read("bundle.json"))
	if err != nil || len(bundle) != 1 {
		t.Fatal(bundle, err)
	}
	for name, s := range map[string]Signature{"simple.pub": simple, "bundle.pub": bundle[0]} {
		k, err := ReadKey(read(name))
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Check(k, repository, d); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for i := range s.Payload { // no other bytes have it
			for bit := range 8 {
				s.Payload[i] ^= 1 << bit
				if s.Check(k, repository, d) == nil {
					t.Fatalf("%s: bit %d of byte %d may be flipped", name, bit, i)
				}
				s.Payload[i] ^= 1 << bit
			}
		}
	}
}
