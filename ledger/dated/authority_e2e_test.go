//go:build e2e

package dated_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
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

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/dated/datedtest"
)

func signed(t testing.TB) (*datedtest.Authority, dated.Authorities, dated.Stamp) {
	testenv.Program(t, "openssl")
	a := must(datedtest.NewAuthority(t.TempDir(), "Clocks"))
	trust := dated.Authorities{Roots: a.Roots()}
	return a, trust, must(trust.Stamp(must(a.Reply(must(dated.Request(text)))), text))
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

// No flipped bit changes the reported time or signer. Some flips still verify, because those bits are unsigned or hold
// only the block height.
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
