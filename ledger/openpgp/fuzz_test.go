package openpgp_test

import (
	"bytes"
	"os"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger/openpgp"
)

// Made by GnuPG, of "an archive\n".
func seeds(f *testing.F) (key, signature []byte) {
	f.Helper()
	key, err := os.ReadFile("testdata/alice.asc")
	if err != nil {
		f.Fatal(err)
	}
	if signature, err = os.ReadFile("testdata/archive.asc"); err != nil {
		f.Fatal(err)
	}
	return key, signature
}

func FuzzReadKeys(f *testing.F) {
	key, _ := seeds(f)
	keys, err := openpgp.ReadKeys(key)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(key)
	f.Add(bytes.Repeat(key, 2))
	f.Add(keys[0].Packets())
	f.Add([]byte("\x00\x00\x00\x20\x01\x01\x00\x02KBXf\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x14\x02\x01\x00\x00\x00\x00\x00\x10\x00\x00\x00\x04abcd"))
	f.Fuzz(func(t *testing.T, file []byte) {
		keys, err := openpgp.ReadKeys(file)
		if err != nil {
			return
		}
		for _, k := range keys {
			k.State(time.Now())
			again, err := openpgp.ReadKeys([]byte(k.Armor()))
			if err != nil || len(again) != 1 || again[0].Fingerprint() != k.Fingerprint() || len(again[0].Fingerprints()) != len(k.Fingerprints()) {
				t.Fatalf("%v in\n%s", err, k.Armor())
			}
		}
	})
}

func FuzzReadSignatures(f *testing.F) {
	key, signature := seeds(f)
	keys, err := openpgp.ReadKeys(key)
	if err != nil {
		f.Fatal(err)
	}
	whole, err := openpgp.ReadSignatures(signature)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(signature)
	f.Add(whole[0].Bytes())
	f.Fuzz(func(t *testing.T, file []byte) {
		all, err := openpgp.ReadSignatures(file)
		if err != nil {
			return
		}
		data := openpgp.Over(all...)
		if _, err := data.Write([]byte("an archive\n")); err != nil {
			t.Fatal(err)
		}
		for _, s := range all {
			if keys[0].Check(s, data, time.Now()) == nil && !bytes.Contains(s.Bytes(), whole[0].Bytes()[len(whole[0].Bytes())-64:]) {
				t.Fatalf("somebody else signed for alice: %x", s.Bytes())
			}
		}
	})
}
