//go:build e2e

package authorlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/openpgp/gpgtest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
)

const signedRepository = "quay.io/org/app"

// signatures proves what people signed of an image: bob with his author's key, and alice with
// her own gpg, in the log of a stranger. It also gives alice's public key and bob's id.
func signatures(t testing.TB, signed ledger.ImageSignature) (proof []byte, alice string, bob ledger.AuthorID) {
	t.Helper()
	g := gpgtest.For(t)
	g.Key("Alice <alice@example.org>", "ed25519", "sign", "never")
	alice = string(g.Run(nil, "--armor", "--export", "alice"))
	image := ledger.ImageSignature{Repository: signedRepository, Digest: digest.FromString("image")}
	l := ledger.New(ledger.NewMem(), "public")
	var logs []*ledger.SignedLog
	for i, s := range []ledger.ImageSignature{image, {Repository: image.Repository, Digest: image.Digest, OpenPGP: g.Sign(signed.Text(), "alice")}} {
		st, err := s.Attest()
		if err != nil {
			t.Fatal(err)
		}
		key := ledgertest.Key(uint64(i) + 1)
		author := ledgertest.Author(t, l, key)
		if i == 0 {
			bob = author
		}
		if _, err := l.Append(t.Context(), author, []ledger.Key{key}, st); err != nil {
			t.Fatal(err)
		}
		log, err := l.ProveSigned(t.Context(), author, image.Digest, 1)
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, log)
	}
	p, _ := ledger.NewSigned(image.Repository, image.Digest, logs...)
	return p.Encode(), alice, bob
}

func trusting(t testing.TB, alice string, bob ledger.AuthorID) *people.Trust {
	t.Helper()
	trust, err := people.Read(fmt.Appendf(nil, "[[person]]\nname=\"alice\"\nkeys=[\"\"\"\n%s\"\"\"]\n[[person]]\nname=\"bob\"\nkeys=[%q]\n[[rule]]\nimages=\"quay.io/org/*\"\nsignatures=2\n", alice, bob))
	if err != nil {
		t.Fatal(err)
	}
	return trust
}

// states are those of the signatures, by who made them.
func states(c CheckedSignatures) string {
	var all []string
	for _, s := range c.Signatures {
		name := s.Name
		if !s.Trusted {
			name = "stranger"
		}
		all = append(all, name+" "+s.State)
	}
	return strings.Join(all, ", ")
}

func TestCheckSignatures(t *testing.T) {
	t.Parallel()
	image := ledger.ImageSignature{Repository: signedRepository, Digest: digest.FromString("image")}
	proof, alice, bob := signatures(t, image)
	now := time.Now()
	got, err := CheckSignatures(proof, Checking{Now: now})
	if err != nil || got.Rule != nil || got.Refusal() != nil || !strings.Contains(states(got), "stranger unknown") {
		t.Errorf("nobody is trusted: %s, %+v, %v", states(got), got.Rule, err)
	}
	trust := trusting(t, alice, bob)
	got, err = CheckSignatures(proof, Checking{Trust: trust, Now: now})
	if err != nil || got.Refusal() != nil || got.Rule == nil || got.Rule.Text != "Signed by alice and bob; the rule requires 2 signatures." {
		t.Errorf("%s, %+v, %v", states(got), got.Rule, err)
	}
	// What alice signed is for another repository, whoever puts it here.
	image.Repository += "2"
	proof, alice, bob = signatures(t, image)
	got, err = CheckSignatures(proof, Checking{Trust: trusting(t, alice, bob), Now: now})
	var refused *api.RejectedError
	if err != nil || !errors.As(got.Refusal(), &refused) || states(got) != "bob good, alice altered" {
		t.Errorf("moved: %s, %+v, %v", states(got), got.Rule, err)
	}
	if _, err := CheckSignatures(proof, Checking{Policy: "quorum\n"}); err == nil {
		t.Error("a policy that cannot be read")
	}
}

// A signature proof still verifies after an editor or shell has saved or indented it.
func TestCheckSignaturesSaved(t *testing.T) {
	t.Parallel()
	proof, _, _ := signatures(t, ledger.ImageSignature{Repository: signedRepository, Digest: digest.FromString("image")})
	answer, err := json.MarshalIndent(api.LedgerProof{Kind: api.ProofSignatures, Proof: string(proof)}, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	var formatted bytes.Buffer
	if err := json.Indent(&formatted, proof, "", "\t"); err != nil {
		t.Fatal(err)
	}
	wide := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(string(proof) + "\r\n")) {
		wide = append(wide, byte(u), byte(u>>8))
	}
	for name, text := range map[string][]byte{
		"as it was": proof, "with a line end": append(bytes.Clone(proof), "\r\n"...), "after a BOM": append([]byte("\ufeff"), proof...),
		"in UTF-16": wide, "printed as JSON": answer, "formatted": formatted.Bytes(),
	} {
		if got, err := CheckSignatures(text, Checking{}); err != nil || len(got.Signatures) != 2 {
			t.Errorf("%s: %d signatures, %v", name, len(got.Signatures), err)
		}
	}
	for name, text := range map[string][]byte{"half of it": proof[:len(proof)/2], "nothing": nil, "another text": []byte("hello"), "an object": []byte(`{"repository":"a/b"}`)} {
		if got, err := CheckSignatures(text, Checking{}); !errors.Is(err, api.ErrNoProof) {
			t.Errorf("%s: %s, %v", name, states(got), err)
		}
	}
	if _, err := CheckProof(proof); !errors.Is(err, api.ErrNoProof) {
		t.Errorf("as the proof of a release: %v", err)
	}
}

func FuzzCheckSignatures(f *testing.F) {
	proof, alice, bob := signatures(f, ledger.ImageSignature{Repository: signedRepository, Digest: digest.FromString("image")})
	by := Checking{Trust: trusting(f, alice, bob), Now: time.Now()}
	f.Add(proof)
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, err := CheckSignatures(b, by); err == nil && got.Kind == api.ProofSignatures && got.Digest != digest.FromString("image").String() {
			t.Errorf("it proves another image: %+v", got)
		}
	})
}

// With an outdated copy of a key, a signature by its renewed subkey is unknown, and the result says to get the renewed
// key.
func TestRenewedKeyIsAskedFor(t *testing.T) {
	t.Parallel()
	g := gpgtest.For(t)
	past := g.At("20240101T000000")
	id := past.Key("Alice <alice@example.org>", "ed25519", "cert", "never")
	past.Run(nil, "--quick-add-key", id, "ed25519", "sign", "1y")
	old := string(g.Run(nil, "--armor", "--export", id))
	g.Run(nil, "--quick-add-key", id, "ed25519", "sign", "never")
	signed := ledger.ImageSignature{Repository: signedRepository, Digest: digest.FromString("image")}
	signed.OpenPGP = g.Sign(signed.Text(), id)
	trust, err := people.Read(fmt.Appendf(nil, "[[person]]\nname=\"alice\"\nkeys=[\"\"\"\n%s\"\"\"]\n", old))
	if err != nil {
		t.Fatal(err)
	}
	var one CheckedSignature
	Checking{Trust: trust, Now: time.Now()}.checkOpenPGP(&one, signed, time.Time{})
	if one.State != stateUnknown || !strings.Contains(one.Why, "that of alice has expired: ask for the renewed key") {
		t.Errorf("%+v", one)
	}
}
