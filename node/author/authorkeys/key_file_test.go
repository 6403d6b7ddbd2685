package authorkeys

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// A holder's files are easy to confuse, so the error names the right one.
func TestKeyOfAnotherKind(t *testing.T) {
	t.Parallel()
	name := filepath.Join(t.TempDir(), "bob")
	if _, err := MakeHolder(name, ""); err != nil {
		t.Fatal(err)
	}
	if _, err := LoadHolder(name + ".key"); !errors.Is(err, ledger.ErrBadKey) || !strings.Contains(err.Error(), "private") {
		t.Errorf("a private key for the public one: %v", err)
	}
	h := ledger.Holder{}
	if _, err := readKey(h.Encode()); !errors.Is(err, ledger.ErrBadKey) || !strings.Contains(err.Error(), "NAME.key") {
		t.Errorf("a public key for the private one: %v", err)
	}
	encrypted := "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMII=\n-----END ENCRYPTED PRIVATE KEY-----\n"
	if _, err := readKey([]byte(encrypted)); !errors.Is(err, typed.ErrEncrypted) {
		t.Errorf("with a passphrase: %v", err)
	}
}

// Whatever parses from a key holder's file survives an encoding round trip.
func FuzzFilesOfSigners(f *testing.F) {
	f.Add([]byte("-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f\n-----END PRIVATE KEY-----\n"))
	f.Add([]byte("{\n \"entry\": {\"payloadType\": \"\\u0061\"}}"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if key, err := readKey(b); err == nil {
			private, err := key.MarshalPrivate()
			if err != nil {
				t.Fatal(err)
			}
			if again, err := readKey(private); err != nil || again.Public() != key.Public() {
				t.Errorf("%q read again: %v", b, err)
			}
		}
		if p, err := readProposal(b); err == nil {
			if again, err := readProposal(p.Encode()); err != nil || string(again.Encode()) != string(p.Encode()) {
				t.Errorf("%q read again: %v", b, err)
			}
		}
	})
}
