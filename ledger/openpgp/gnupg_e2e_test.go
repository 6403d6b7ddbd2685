//go:build e2e

package openpgp_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/ledger/openpgp/gpgtest"
)

var archive = bytes.Repeat([]byte("an archive\r\n"), 10_000)

func readKeys(t *testing.T, b []byte) []*openpgp.Key {
	t.Helper()
	keys, err := openpgp.ReadKeys(b)
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// verdict is the word for a signature on the archive, "" where it counts.
func verdict(t *testing.T, key, signature, data []byte) (word, why string) {
	t.Helper()
	all, err := openpgp.ReadSignatures(signature)
	if err != nil {
		t.Fatal(err)
	}
	over := openpgp.Over(all...)
	if _, err := over.Write(data); err != nil {
		t.Fatal(err)
	}
	keys := readKeys(t, key)
	if len(all) != 1 || len(keys) != 1 {
		t.Fatalf("%d signatures, %d keys", len(all), len(keys))
	}
	if f := keys[0].Check(all[0], over, time.Now()); f != nil {
		return f.Word, f.Why
	}
	return "", ""
}

func TestWhatGnuPGSigns(t *testing.T) {
	t.Parallel()
	g := gpgtest.New(t)
	past := g.At("20190101T000000")
	for name, c := range map[string]struct {
		algorithm string
		more      []string
		want, why string
	}{
		"rsa":              {"rsa2048", nil, "", ""},
		"ed25519":          {"ed25519", nil, "", ""},
		"nistp256":         {"nistp256", nil, "", ""},
		"sha512":           {"ed25519", []string{"--digest-algo", "SHA512"}, "", ""},
		"sha384":           {"rsa2048", []string{"--digest-algo", "SHA384"}, "", ""},
		"armored":          {"ed25519", []string{"--armor"}, "", ""},
		"sha1":             {"rsa2048", []string{"--digest-algo", "SHA1"}, openpgp.Weak, "SHA-1"},
		"text":             {"ed25519", []string{"--textmode"}, openpgp.Unfit, "--no-textmode"},
		"rsa1024":          {"rsa1024", nil, openpgp.Weak, "1024 bits"},
		"dsa2048":          {"dsa2048", nil, "", ""},
		"dsa1024":          {"dsa1024", nil, openpgp.Weak, "SHA-1"},
		"for another file": {"ed25519", nil, openpgp.Altered, "not what was signed"},
	} {
		name := name + " <x@example.org>"
		id := g.Key(name, c.algorithm, "sign", "never")
		signature := g.Sign(archive, id, c.more...)
		data := archive
		if c.want == openpgp.Altered {
			data = bytes.Replace(archive, []byte("a"), []byte("b"), 1)
		}
		for _, how := range [][]string{{"--export", id}, {"--armor", "--export", id}} {
			if word, why := verdict(t, g.Run(nil, how...), signature, data); word != c.want || !strings.Contains(why, c.why) {
				t.Errorf("%s: %q, %q", name, word, why)
			}
		}
	}
	// Who has an expired key can claim to have signed in time.
	old := past.Key("old <old@example.org>", "ed25519", "sign", "1y")
	signature := past.Sign(archive, old)
	if word, why := verdict(t, g.Run(nil, "--export", old), signature, archive); word != openpgp.Expired || why != "since 2020-01-01; ask for the renewed key" {
		t.Errorf("expired: %q, %q", word, why)
	}
	g.Run(nil, "--quick-set-expire", old, "10y")
	if word, why := verdict(t, g.Run(nil, "--export", old), signature, archive); word != "" {
		t.Errorf("renewed: %q, %q", word, why)
	}
	g.Revoke(old)
	if word, why := verdict(t, g.Run(nil, "--export", old), signature, archive); word != openpgp.Revoked {
		t.Errorf("revoked: %q, %q", word, why)
	}
}

func TestSubkeys(t *testing.T) {
	t.Parallel()
	g := gpgtest.New(t)
	past := g.At("20190101T000000")
	const name = "alice <alice@example.org>"
	id := past.Key(name, "rsa2048", "cert", "never")
	past.Run(nil, "--quick-add-key", id, "ed25519", "sign", "1y")
	past.Run(nil, "--quick-add-key", id, "rsa2048", "encrypt", "never")
	g.Run(nil, "--quick-add-key", id, "rsa1024", "sign", "never")
	g.Run(nil, "--quick-add-key", id, "ed25519", "sign", "never")
	all := g.Fingerprints(name)
	if got := readKeys(t, g.Run(nil, "--export", id))[0]; !slices.Equal(got.Fingerprints(), all) || got.Fingerprint() != id || !slices.Equal(got.Names(), []string{name}) {
		t.Errorf("%v of %v, want %v", got.Fingerprints(), got.Names(), all)
	}
	expired := past.Sign(archive, all[1]+"!")
	weak, good := g.Sign(archive, all[3]+"!"), g.Sign(archive, all[4]+"!")
	for want, signature := range map[string][]byte{openpgp.Expired: expired, openpgp.Weak: weak, "": good} {
		if word, why := verdict(t, g.Run(nil, "--export", id), signature, archive); word != want {
			t.Errorf("%q, %q, want %q", word, why, want)
		}
	}
	g.Run([]byte("key 4\nrevkey\ny\n1\n\ny\nsave\n"), "--no-batch", "--no-tty", "--command-fd", "0", "--edit-key", id)
	if word, why := verdict(t, g.Run(nil, "--export", id), good, archive); word != openpgp.Revoked {
		t.Errorf("revoked subkey: %q, %q", word, why)
	}
	g.Run(nil, "--quick-set-expire", id, "1y", all[1])
	if word, why := verdict(t, g.Run(nil, "--export", id), expired, archive); word != "" {
		t.Errorf("renewed subkey: %q, %q", word, why)
	}
}

// A copy of a key becomes unusable when its signing subkey expires.
func TestStateOfSubkeys(t *testing.T) {
	t.Parallel()
	g := gpgtest.New(t)
	past := g.At("20240101T000000")
	id := past.Key("rel <rel@example.org>", "ed25519", "cert", "never")
	state := func(at string) string {
		t.Helper()
		now, err := time.Parse(time.DateOnly, at)
		if err != nil {
			t.Fatal(err)
		}
		if f := readKeys(t, g.Run(nil, "--export", id))[0].State(now); f != nil {
			return f.Word + " " + f.Why
		}
		return ""
	}
	if got := state("2024-06-01"); !strings.HasPrefix(got, openpgp.Unfit) {
		t.Errorf("a key that certifies alone: %q", got)
	}
	past.Run(nil, "--quick-add-key", id, "ed25519", "sign", "1y")
	for at, want := range map[string]string{"2024-06-01": "", "2025-02-01": "expired since 2024-12-31; ask for the renewed key"} {
		if got := state(at); got != want {
			t.Errorf("%s: %q, want %q", at, got, want)
		}
	}
	past.Run(nil, "--quick-add-key", id, "ed25519", "sign", "3y")
	if got := state("2025-02-01"); got != "" {
		t.Errorf("with the renewed subkey: %q", got)
	}
}

// Old keys with SHA-1 self-signatures are accepted, as in GnuPG.
func TestKeysThatSignThemselvesBySHA1(t *testing.T) {
	t.Parallel()
	g := gpgtest.New(t)
	id := g.Key("old <old@example.org>", "rsa2048", "sign", "never", "--cert-digest-algo", "SHA1")
	if word, why := verdict(t, g.Run(nil, "--export", id), g.Sign(archive, id), archive); word != "" {
		t.Errorf("%q, %q", word, why)
	}
	id = g.Key("older <older@example.org>", "rsa2048", "sign", "never", "--cert-digest-algo", "RIPEMD160")
	if word, why := verdict(t, g.Run(nil, "--export", id), g.Sign(archive, id), archive); word != openpgp.Unfit {
		t.Errorf("%q, %q", word, why)
	}
}

// wide is a text as the shell of Windows writes it.
func wide(text []byte) []byte {
	out := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(strings.ReplaceAll(string(text), "\n", "\r\n"))) {
		out = binary.LittleEndian.AppendUint16(out, u)
	}
	return out
}

func TestFilesOfKeys(t *testing.T) {
	t.Parallel()
	g := gpgtest.New(t)
	var ids []string
	var blocks []byte
	for _, name := range []string{"alice", "bob", "carol"} {
		id := g.Key(name+" <"+name+"@example.org>", "ed25519", "sign", "never")
		ids = append(ids, id)
		blocks = append(append(blocks, "\nThe key of "+name+":\n"...), g.Run(nil, "--armor", "--export", id)...)
	}
	g.Run(nil, "--quick-sign-key", ids[0]) // by the others, which is left out
	keybox, err := os.ReadFile(filepath.Join(g.Home, "pubring.kbx"))
	if err != nil {
		t.Fatal(err)
	}
	for how, file := range map[string][]byte{
		"binary": g.Run(nil, "--export"), "armored": g.Run(nil, "--armor", "--export"), "blocks": blocks, "keybox": keybox,
		"CRLF":   bytes.ReplaceAll(blocks, []byte("\n"), []byte("\r\n")),
		"spaces": bytes.ReplaceAll(blocks, []byte("\n"), []byte("  \n  ")),
		"twice":  append(slices.Clone(blocks), blocks...), "UTF-16": wide(blocks), "minimal": g.Run(nil, "--export-options", "export-minimal", "--export"),
	} {
		var got []string
		for _, k := range readKeys(t, file) {
			got = append(got, k.Fingerprint())
			if again := readKeys(t, []byte(k.Armor())); len(again) != 1 || again[0].Fingerprint() != k.Fingerprint() || again[0].State(time.Now()) != nil {
				t.Errorf("%s: written out it is not the same", how)
			}
		}
		slices.Sort(got)
		if want := slices.Sorted(slices.Values(ids)); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", how, got, want)
		}
	}
	whole := g.Run(nil, "--export")
	signature := g.Sign(archive, ids[0], "--armor")
	for how, c := range map[string]struct {
		file []byte
		want error
	}{
		"private": {g.Run(nil, "--armor", "--export-secret-keys", ids[0]), openpgp.ErrPrivate}, "private, binary": {g.Run(nil, "--export-secret-keys", ids[0]), openpgp.ErrPrivate},
		"one private among others": {append(slices.Clone(blocks), g.Run(nil, "--armor", "--export-secret-keys", ids[0])...), openpgp.ErrPrivate},
		"cut short":                {whole[:len(whole)-20], openpgp.ErrNoKey}, "cut in the text": {blocks[:len(blocks)-100], openpgp.ErrNoKey}, "cut keybox": {keybox[:len(keybox)-20], openpgp.ErrNoKey},
		"empty": {nil, openpgp.ErrNoKey}, "text": {[]byte("hello"), openpgp.ErrNoKey}, "a signature": {signature, openpgp.ErrNoKey}, "zeros": {make([]byte, 1000), openpgp.ErrNoKey},
	} {
		if keys, err := openpgp.ReadKeys(c.file); !errors.Is(err, c.want) {
			t.Errorf("%s: %d keys, %v", how, len(keys), err)
		}
	}
}

func TestFilesOfSignatures(t *testing.T) {
	t.Parallel()
	g := gpgtest.New(t)
	id := g.Key("alice <alice@example.org>", "ed25519", "sign", "never")
	binary, armored := g.Sign(archive, id), g.Sign(archive, id, "--armor")
	for how, file := range map[string][]byte{
		"binary": append(slices.Clone(binary), binary...), "armored": append(slices.Clone(armored), armored...),
		"one that is unknown": slices.Concat(binary, g.Sign(archive, id, "--digest-algo", "RIPEMD160"), binary),
		"UTF-16":              wide(append(slices.Clone(armored), armored...)), "CRLF": bytes.ReplaceAll(append(slices.Clone(armored), armored...), []byte("\n"), []byte("\r\n")),
	} {
		all, err := openpgp.ReadSignatures(file)
		if err != nil || len(all) != 2 {
			t.Errorf("%s: %d signatures, %v", how, len(all), err)
			continue
		}
		for _, s := range all {
			if s.Signer() != id {
				t.Errorf("%s: by %s, want %s", how, s.Signer(), id)
			}
		}
	}
	for how, file := range map[string][]byte{
		"empty": nil, "a key": g.Run(nil, "--armor", "--export"), "text": []byte("no signature"), "cut": binary[:len(binary)-5],
		"by RIPEMD-160": g.Sign(archive, id, "--digest-algo", "RIPEMD160"),
		"with the text": g.Run([]byte("text\n"), "--clear-sign"), "with the file": g.Run([]byte("text\n"), "--sign"),
	} {
		if all, err := openpgp.ReadSignatures(file); !errors.Is(err, openpgp.ErrNoSignature) {
			t.Errorf("%s: %d signatures, %v", how, len(all), err)
		}
	}
}
