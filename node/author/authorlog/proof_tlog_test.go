package authorlog

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/opencontainers/go-digest"
	flog "github.com/transparency-dev/formats/log"
	fproof "github.com/transparency-dev/formats/proof"
	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	xnote "golang.org/x/mod/sumdb/note"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/note"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func asTlog(t testing.TB, own []byte) string {
	t.Helper()
	p, err := ProofIn(api.LedgerProof{Kind: api.ProofLatest, Proof: string(own)}, "tlog")
	if err != nil {
		t.Fatal(err)
	}
	if p.Kind != api.ProofEntry {
		t.Errorf("a tlog-proof of kind %s", p.Kind)
	}
	return p.Proof
}

// Third-party tools can parse a tlog-proof and verify it with only the verifier key.
func TestTlogProofInterop(t *testing.T) {
	t.Parallel()
	a := authortest.NewAuthor(t)
	var entries [][]byte
	for _, tag := range []string{"1", "2", "3", "4", "5"} {
		entries = append(entries, a.Release(t, tag, strings.Repeat("ab", 20)).Entry)
	}
	keys, err := a.Ledger.Keys(a.ID)
	if err != nil {
		t.Fatal(err)
	}
	origin := ledger.Origin(a.Ledger.Network(), a.ID)
	vkey, err := xnote.NewVerifier(note.Key{Name: origin, Alg: note.Ed25519, Public: keys.Keys[0]}.String())
	if err != nil {
		t.Fatal(err)
	}
	for i, entry := range entries {
		own, err := a.Ledger.ProveLatest(t.Context(), a.ID, "app", string(rune('1'+i)))
		if err != nil {
			t.Fatal(err)
		}
		text := asTlog(t, own.Encode())
		var p fproof.TLogProof
		if err := p.Unmarshal([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if string(p.Marshal()) != text {
			t.Errorf("written by others it is\n%s\nby us\n%s", p.Marshal(), text)
		}
		c, _, _, err := flog.ParseCheckpoint(p.Checkpoint, origin, vkey)
		if err != nil {
			t.Fatal(err)
		}
		var extra struct{ Entry json.RawMessage }
		if err := json.Unmarshal(p.ExtraData, &extra); err != nil || string(extra.Entry) != string(entry) {
			t.Errorf("the extra data has entry %s, %v", extra.Entry, err)
		}
		var hashes [][]byte
		for _, h := range p.Hashes {
			hashes = append(hashes, h[:])
		}
		leaf := rfc6962.DefaultHasher.HashLeaf(extra.Entry)
		if err := proof.VerifyInclusion(rfc6962.DefaultHasher, p.Index, c.Size, leaf, hashes, c.Hash); err != nil || p.Index != uint64(i+1) {
			t.Errorf("entry %d: %v", p.Index, err)
		}
		if got, err := CheckProof([]byte(text)); err != nil || got.Kind != api.ProofEntry || got.Entry.Index != p.Index {
			t.Errorf("read back as %+v, %v", got, err)
		}
	}
}

func asJSON(t *testing.T, proof, indent string) string {
	t.Helper()
	b, err := json.MarshalIndent(api.LedgerProof{Ref: "me/app:1", Entry: 1, Proof: proof}, "", indent)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestTlogProofRefuses(t *testing.T) {
	t.Parallel()
	_, latest, entry := provenRelease(t)
	_, other, _ := provenRelease(t)
	good, foreign := asTlog(t, entry), asTlog(t, other)
	if asTlog(t, latest) != good {
		t.Error("the latest release has another tlog-proof than the same entry")
	}
	at, foreignAt := strings.Index(good, "\nindex "), strings.Index(foreign, "\nindex ")
	for name, text := range map[string]string{
		"checkpoint of another log": good[:at] + foreign[foreignAt:],
		"another place":             strings.Replace(good, "\nindex 1\n", "\nindex 0\n", 1),
		"no extra data":             tlogHeader + "v1" + good[at:],
		"a later version":           strings.Replace(good, "@v1", "@v2", 1),
		"no signature":              good[:strings.Index(good, "— ")],
	} {
		if got, err := CheckProof([]byte(text)); err == nil {
			t.Errorf("%s: proves %+v", name, got)
		}
	}
	for name, text := range map[string]string{
		"nothing": "", "a web page": "<html>{}</html>", "another answer": `{"ref":"me/app:1"}`, "half": string(latest[:len(latest)/2]), "half a tlog-proof": good[:len(good)/2],
	} {
		if _, err := CheckProof([]byte(text)); !errors.Is(err, api.ErrNoProof) {
			t.Errorf("%s: %v", name, err)
		}
	}
	renamed := strings.Replace(string(entry), `"checkpoint":`, `"Checkpoint":`, 1)
	if _, err := CheckProof([]byte(renamed)); !errors.Is(err, api.ErrNoProof) {
		t.Errorf("changed in its form, it reads as a forgery: %v", err)
	}
	forged := strings.Replace(string(entry), `"index":1`, `"index":0`, 1)
	if _, err := CheckProof([]byte(forged)); err == nil || errors.Is(err, api.ErrNoProof) {
		t.Errorf("of another place, it reads as broken: %v", err)
	}
	if _, err := ProofIn((api.LedgerProof{Proof: string(entry)}), "xml"); !errors.Is(err, api.ErrBadRequest) {
		t.Errorf("an unknown format: %v", err)
	}
}

// A proof still verifies after an editor or shell has saved or indented it. Other damage is not taken for forgery.
func TestSavedProofs(t *testing.T) {
	t.Parallel()
	_, latest, entry := provenRelease(t)
	proofs := map[string]string{"latest": string(latest), "entry": string(entry), "tlog": asTlog(t, entry)}
	indent := func(s string) string {
		var b bytes.Buffer
		if json.Indent(&b, []byte(s), "", "\t") != nil {
			return "  " + strings.ReplaceAll(s, "\n", " \n  ") // a tlog-proof
		}
		return b.String()
	}
	wide := func(s string, littleEndian bool) string {
		var b strings.Builder
		for _, u := range utf16.Encode([]rune("\ufeff" + s)) {
			hi, lo := byte(u>>8), byte(u)
			if littleEndian {
				hi, lo = lo, hi
			}
			b.Write([]byte{hi, lo})
		}
		return b.String()
	}
	replace := func(old, by string) func(string) string {
		return func(s string) string { return strings.ReplaceAll(s, old, by) }
	}
	for name, change := range map[string]func(string) string{
		"as printed":            func(s string) string { return s + "\n" },
		"no newline at the end": func(s string) string { return strings.TrimSuffix(s, "\n") },
		"empty lines":           func(s string) string { return "\n\n" + s + "\n\n" },
		"CRLF":                  func(s string) string { return strings.ReplaceAll(s+"\n", "\n", "\r\n") },
		"byte-order mark":       func(s string) string { return "\ufeff" + s },
		"UTF-16 of PowerShell":  func(s string) string { return wide(strings.ReplaceAll(s, "\n", "\r\n"), true) },
		"UTF-16, big-endian":    func(s string) string { return wide(s, false) },
		"as JSON":               func(s string) string { return asJSON(t, s, "") },
		"as JSON, indented":     func(s string) string { return "\ufeff" + asJSON(t, s, "  ") + "\r\n" },
		"indented":              indent,
		"indented, CRLF":        func(s string) string { return strings.ReplaceAll(indent(s), "\n", "\r\n") },
	} {
		for kind, proof := range proofs {
			if _, err := CheckSignatures([]byte(change(proof)), Checking{}); err != nil {
				t.Errorf("%s, %s: %v", kind, name, err)
			}
		}
	}
	for name, change := range map[string]func(string) string{
		"Windows-1252":          replace("—", "\x97"),
		"UTF-8 taken for 1252":  replace("—", "â€”"),
		"a dash":                replace("—", "-"),
		"an escaped dash":       replace("—", `\u2014`),
		"wrapped":               func(s string) string { return s[:5] + "\n" + s[5:] },
		"UTF-16 without a mark": func(s string) string { return strings.TrimPrefix(wide(s, true), "\xff\xfe") },
	} {
		for kind, proof := range proofs {
			if _, err := CheckSignatures([]byte(change(proof)), Checking{}); !errors.Is(err, api.ErrNoProof) {
				t.Errorf("%s, %s: got %v, want %v", kind, name, err, api.ErrNoProof)
			}
		}
	}
	curly := strings.Replace(indent(string(entry)), `"inception"`, "“inception”", 1)
	if _, err := CheckProof([]byte(curly)); err == nil || !strings.Contains(err.Error(), "line 2 has a curly quote") {
		t.Errorf("with curly quotes: %v", err)
	}
}

// A tlog-proof verifies even if the author's keys have changed since the release.
func TestTlogProofAfterRotation(t *testing.T) {
	t.Parallel()
	var keys []ledger.Key
	for range 3 {
		key, err := ledger.GenerateKey(rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		keys = append(keys, key)
	}
	set := func(i int) ledger.KeySet {
		return ledger.KeySet{Keys: []ledger.PublicKey{keys[i].Public()}, Threshold: 1, Next: []string{keys[i+1].Public().Fingerprint()}, NextThreshold: 1}
	}
	l, first := ledger.New(ledger.NewMem(), "test"), set(0)
	author, err := l.Incept(t.Context(), ledger.Inception{Network: "test", Keys: first.Keys, Threshold: 1, Next: first.Next, NextThreshold: 1}, keys[0])
	if err != nil {
		t.Fatal(err)
	}
	d := ledger.Descriptor{MediaType: "application/vnd.oci.image.manifest.v1+json", Digest: digest.FromString("image"), Size: 5}
	if _, err := ledgertest.AppendRelease(t.Context(), l, author, keys[0], ledger.Release{
		Repo: "app", Tag: "1", Image: d, Size: 9, Infohash: strings.Repeat("ab", 20), Torrents: d, Layers: 1,
		Created: time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC),
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Rotate(t.Context(), author, []ledger.Key{keys[1]}, set(1)); err != nil {
		t.Fatal(err)
	}
	p, err := l.ProveLatest(t.Context(), author, "app", "1")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := CheckProof([]byte(asTlog(t, p.Encode()))); err != nil || got.Entry.Index != 1 || got.Size != 3 {
		t.Errorf("proves %+v, %v", got, err)
	}
}
