package forward

import (
	"encoding/base64"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// The example of RFC 9421, B.2.6: its key, request and signature.
func TestSignatureOfTheRFC(t *testing.T) {
	t.Parallel()
	key, err := ledger.ParsePrivate([]byte("-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIJ+DYvh6SEqVTm50DFtMDoQikTmiCqirVv9mWG9qfSnF\n-----END PRIVATE KEY-----\n"))
	if err != nil {
		t.Fatal(err)
	}
	base, params := signatureBase([]component{
		{"date", "Tue, 20 Apr 2021 02:07:55 GMT"}, {"@method", "POST"}, {"@path", "/foo"}, {"@authority", "example.com"},
		{"content-type", "application/json"}, {"content-length", "18"},
	}, time.Unix(1618884473, 0), "test-key-ed25519", "")
	if want := `("date" "@method" "@path" "@authority" "content-type" "content-length");created=1618884473;keyid="test-key-ed25519"`; params != want {
		t.Errorf("parameters\n%s, want\n%s", params, want)
	}
	got := base64.StdEncoding.EncodeToString(key.Sign([]byte(base)))
	if want := "wqcAqbmYJ2ji2glfAMaRy4gruYYnx2nEFN2HN6jrnDnQCK1u02Gb04v9EDgwUPiu4A0w6vuQv5lIp5WPpBKRCw=="; got != want {
		t.Errorf("signature %s, want %s of\n%s", got, want, base)
	}
}
