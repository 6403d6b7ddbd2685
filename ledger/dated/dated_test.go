package dated_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/digitorus/pkcs7"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/dated/datedtest"
)

var (
	checkpoint = ledger.Checkpoint{Origin: "public/l/someone", Size: 3, Root: tlog.Hash{1}}
	text       = checkpoint.Text()
	mined      = time.Date(2026, 12, 22, 12, 20, 0, 0, time.UTC)
	easy       = dated.Chain{MinDifficulty: datedtest.Difficulty}
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func signed(t testing.TB) (*datedtest.Authority, dated.Authorities, dated.Stamp) {
	testenv.Program(t, "openssl")
	a := must(datedtest.NewAuthority(t.TempDir(), "Clocks"))
	trust := dated.Authorities{Roots: a.Roots()}
	return a, trust, must(trust.Stamp(must(a.Reply(must(dated.Request(text)))), text))
}

func inBlock() dated.Stamp {
	return must(new(datedtest.Calendar).Stamp(sha256.Sum256([]byte(text)), mined))
}

func refuses(t *testing.T, c dated.Checker, s dated.Stamp, text, words string) {
	t.Helper()
	if _, _, err := c.Check(s, text); !errors.Is(err, dated.ErrNotDated) || !strings.Contains(err.Error(), words) {
		t.Errorf("%v, want %q", err, words)
	}
}

func TestAuthority(t *testing.T) {
	t.Parallel()
	a, trust, s := signed(t)
	before, by, err := trust.Check(s, text)
	if time.Since(before).Abs() > time.Minute || by != "Clocks" || err != nil || len(s.Certificates) != 1 || len(s.Token) > 700 {
		t.Errorf("%v by %s, %v; %d certificates, %d bytes", before, by, err, len(s.Certificates), len(s.Token))
	}
	if err := errors.Join(os.WriteFile(filepath.Join(a.Dir, "text"), []byte(text), 0o600), os.WriteFile(filepath.Join(a.Dir, "token"), s.Token, 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := a.OpenSSL("ts -verify -data text -token_in -in token -CAfile ca.pem -untrusted tsa.pem"); err != nil {
		t.Error(err)
	}
	refuses(t, trust, s, text+"x", "about something else")
	refuses(t, dated.Authorities{}, s, text, "Clocks is no authority that this machine trusts")
	refuses(t, trust, dated.Stamp{Token: s.Token}, text, "not signed by its certificate")
	if err := dated.CheckClock(dated.Authority, before, before.Add(-time.Hour)); err == nil || !strings.Contains(err.Error(), "ahead of this machine's clock") {
		t.Errorf("a date to come gives %v", err)
	}

	root := must(tls.LoadX509KeyPair(a.Root(), filepath.Join(a.Dir, "ca.key")))
	for words, c := range map[string]x509.Certificate{
		"is not for timestamps": {ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, NotAfter: before.Add(time.Hour)},
		"not for timestamps":    {NotAfter: before.Add(time.Hour)},
		"not signed":            {ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageTimeStamping}, NotAfter: before.Add(-time.Hour)},
	} {
		key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
		der := must(x509.CreateCertificate(rand.Reader, &c, root.Leaf, key.Public(), root.PrivateKey))
		again := must(pkcs7.NewSignedData(must(pkcs7.Parse(s.Token)).Content))
		again.SetDigestAlgorithm(pkcs7.OIDDigestAlgorithmSHA256)
		if err := again.AddSigner(must(x509.ParseCertificate(der)), key, pkcs7.SignerInfoConfig{SkipCertificates: true}); err != nil {
			t.Fatal(err)
		}
		refuses(t, trust, dated.Stamp{Token: must(again.Finish()), Certificates: [][]byte{der}}, text, words)
	}
}

func TestBitcoin(t *testing.T) {
	t.Parallel()
	s := inBlock()
	if before, by, err := easy.Check(s, text); before.Format(time.DateTime) != "2026-12-22 15:00:00" || by != "Bitcoin's block "+dated.BlockID(s.Headers[:80]) || err != nil {
		t.Errorf("%v by %s, %v", before, by, err)
	}
	refuses(t, easy, s, text+"x", "about something else")
	refuses(t, dated.Chain{}, s, text, "too little work")
	refuses(t, dated.Chain{Has: func([]byte, uint64) (bool, error) { return false, nil }}, s, text, "not among your headers")
	refuses(t, easy, dated.Stamp{Token: s.Token, Headers: s.Headers[:400]}, text, "6 blocks")
	refuses(t, easy, dated.Stamp{Token: s.Token, Headers: slices.Concat(s.Headers[:400], s.Headers[:80])}, text, "do not follow")
	for words, token := range map[string][]byte{
		"too many operations": append(bytes.Repeat([]byte{8}, 300), s.Token...), "unknown operation": append([]byte{2}, s.Token...), "after its end": append(s.Token, 0),
		"too long": slices.Concat([]byte{0xf0, 0x80, 0x20}, make([]byte, 4096), s.Token), "cut off": s.Token[:40], "more than 16384": make([]byte, 17000),
	} {
		refuses(t, easy, dated.Stamp{Token: token, Headers: s.Headers}, text, words)
	}
	s.Token = append([]byte("\xff\x00unknown!\x02ab"), s.Token...)
	if _, _, err := easy.Check(s, text); err != nil {
		t.Errorf("an unknown attestation is not skipped: %v", err)
	}
}

// Some bits are not signed, or only say the height. No flipped bit gives another time or signer.
func TestFlippedBits(t *testing.T) {
	t.Parallel()
	_, authorities, token := signed(t)
	trust := dated.Trust{Authorities: authorities, Chain: easy}
	for _, s := range []dated.Stamp{token, inBlock()} {
		want, wantBy, err := trust.Check(s, text)
		b, accepted := s.Encode(), 0
		for bit := 0; bit < 8*len(b) && err == nil; bit++ {
			flipped := slices.Clone(b)
			flipped[bit/8] ^= 1 << (bit % 8)
			s, _ := dated.DecodeStamp(flipped)
			if got, by, err := trust.Check(s, text); err == nil {
				if accepted++; !got.Equal(want) || by != wantBy {
					t.Errorf("bit %d gives %v by %s", bit, got, by)
				}
			}
		}
		if err != nil || accepted > len(b)/2 {
			t.Errorf("%d of %d flips are accepted, %v", accepted, 8*len(b), err)
		}
	}
}

func TestProofsSurviveMail(t *testing.T) {
	t.Parallel()
	line := dated.Proof{Checkpoint: checkpoint, Stamp: inBlock()}.Line()
	all, broken := dated.ParseProofs("> " + line[:60] + "\r\n> " + line[60:] + "Regards\n" + line[:99] + "\n")
	if len(all) != 1 || broken != 1 {
		t.Fatalf("%d read, and %d do not", len(all), broken)
	}
	other := checkpoint
	other.Root[1]++
	_, _, err := all[0].Check(checkpoint, easy)
	if _, _, otherErr := all[0].Check(other, easy); err != nil || otherErr == nil {
		t.Errorf("its own log: %v; another: %v", err, otherErr)
	}
}

// Whatever reads is written as it was read, and nothing made up is a date.
func FuzzStamps(f *testing.F) {
	s := inBlock()
	f.Add(s.Encode())
	f.Add([]byte(dated.Proof{Checkpoint: checkpoint, Growth: []tlog.Hash{{2}}, Stamp: s}.Line()))
	f.Add(dated.Entry{Size: 3, Stamp: s.Encode(), Certificates: 1}.Attest("a").Predicate)
	f.Add(dated.Stamp{Kind: dated.Authority, Token: []byte("\x30\x80\x06\x01\x2a\xa0\x80")}.Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, err := dated.DecodeStamp(b); err == nil {
			if _, _, err := (dated.Trust{}).Check(s, text); err == nil || !bytes.Equal(s.Encode(), b) {
				t.Errorf("%x: %v", b, err)
			}
		}
		paths, _ := dated.ParsePaths(b, []byte(text))
		for _, p := range paths {
			if again, err := dated.ParsePaths(p.Token(nil), []byte(text)); len(p.Token(nil)) <= dated.MaxStamp && (err != nil || !bytes.Equal(again[0].Message, p.Message)) {
				t.Errorf("%x: %v", b, err)
			}
		}
		proofs, _ := dated.ParseProofs(string(b))
		for _, p := range proofs {
			if again, _ := dated.ParseProofs(p.Line()); len(again) != 1 || again[0].Line() != p.Line() {
				t.Errorf("%q reads otherwise", p.Line())
			}
		}
		if e, ok := dated.EntryIn(&ledger.Attest{Name: "a", Subject: dated.Subject("a"), PredicateType: dated.Predicate, Predicate: b}); ok && e.Size == 0 {
			t.Errorf("%q dates nothing", b)
		}
	})
}
