package forward

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// signatureLabel identifies our signature in the RFC 9421 headers, which can hold several.
const signatureLabel = "dockchain"

// component is a part of a request that is signed, by the name that RFC 9421 gives it.
type component struct{ name, value string }

// signatureBase returns the string to sign (RFC 9421, section 2.5) and the parameters for the Signature-Input header.
// more is appended to those parameters verbatim, and must be empty or start with ";".
func signatureBase(parts []component, created time.Time, keyID, more string) (base, params string) {
	var b strings.Builder
	names := make([]string, len(parts))
	for i, p := range parts {
		names[i] = `"` + p.name + `"`
		fmt.Fprintf(&b, "%s: %s\n", names[i], p.value)
	}
	params = fmt.Sprintf(`(%s);created=%d;keyid="%s"%s`, strings.Join(names, " "), created.Unix(), keyID, more)
	return b.String() + `"@signature-params": ` + params, params
}

// sign adds the digest of the body and a signature over it, the method and the target.
func sign(req *http.Request, body []byte, key ledger.Key, now time.Time) {
	sum := sha256.Sum256(body)
	req.Header.Set("Content-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(sum[:])+":")
	base, params := signatureBase([]component{
		{"@method", req.Method},
		{"@target-uri", req.URL.String()},
		{"content-type", req.Header.Get("Content-Type")},
		{"content-digest", req.Header.Get("Content-Digest")},
	}, now, key.Public().Fingerprint(), `;alg="ed25519"`)
	req.Header.Set("Signature-Input", signatureLabel+"="+params)
	req.Header.Set("Signature", signatureLabel+"=:"+base64.StdEncoding.EncodeToString(key.Sign([]byte(base)))+":")
}
