package dated

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"math/big"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/digitorus/pkcs7"
	"github.com/digitorus/timestamp"
)

// Authorities verifies RFC 3161 tokens against the built-in roots and Roots.
type Authorities struct {
	Roots *x509.CertPool // additional roots; may be nil
}

// Request returns an RFC 3161 timestamp request for a checkpoint's text. It contains only the text's hash and a nonce.
func Request(text string) ([]byte, error) {
	sum := sha256.Sum256([]byte(text))
	nonce, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 63))
	if err != nil {
		return nil, err
	}
	return (&timestamp.Request{HashAlgorithm: crypto.SHA256, HashedMessage: sum[:], Certificates: true, Nonce: nonce}).Marshal()
}

// Stamp verifies an authority's response for text and converts it to a Stamp. Only the certificates needed to reach a
// root are kept.
func (a Authorities) Stamp(response []byte, text string) (_ Stamp, err error) {
	defer catchPanic(&err)
	t, err := timestamp.ParseResponse(response)
	if err != nil {
		return Stamp{}, notDated("the response is not a valid token: %.200q", err)
	}
	_, chain, err := a.verify(Stamp{Token: t.RawToken}, text)
	if err != nil {
		return Stamp{}, err
	}
	s := Stamp{Kind: Authority, Token: withCertificates(t.RawToken, nil)}
	for _, c := range chain[:max(len(chain)-1, 1)] {
		s.Certificates = append(s.Certificates, c.Raw)
	}
	if s.Encode() == nil {
		return Stamp{}, notDated("the token has more than %d bytes", MaxStamp)
	}
	return s, nil
}

// Check verifies that s is an RFC 3161 timestamp of text from a trusted authority. It returns a time before which text
// existed, and the authority's name. It implements [Checker].
func (a Authorities) Check(s Stamp, text string) (before time.Time, by string, err error) {
	defer catchPanic(&err)
	t, chain, err := a.verify(s, text)
	if err != nil {
		return before, "", err
	}
	return t.Time.Add(max(t.Accuracy, 0) + time.Second - 1).Truncate(time.Second).UTC(), nameOf(chain[0]), nil
}

// catchPanic converts a panic to an error. The timestamp library panics on some malformed tokens.
func catchPanic(err *error) {
	if recover() != nil {
		*err = notDated("the token is broken")
	}
}

// verify checks that the token covers text, and returns it with its shortest trusted certificate chain. It verifies
// the signature and chain itself: the library never checks chains, nor the signature of a token without certificates.
func (a Authorities) verify(s Stamp, text string) (*timestamp.Timestamp, []*x509.Certificate, error) {
	t, err := timestamp.Parse(s.Token)
	if err != nil {
		return nil, nil, notDated("the token is broken: %.200q", err)
	}
	if sum := sha256.Sum256([]byte(text)); t.HashAlgorithm != crypto.SHA256 || !bytes.Equal(t.HashedMessage, sum[:]) {
		return nil, nil, notDated("the token is about something else")
	}
	signed, err := pkcs7.Parse(s.Token)
	if err != nil {
		return nil, nil, notDated("the token is broken: %.200q", err)
	}
	for _, der := range s.Certificates {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, nil, notDated("a certificate is broken: %.200q", err)
		}
		signed.Certificates = append(signed.Certificates, c)
	}
	signer := signed.GetOnlySigner()
	if signer == nil || signed.Verify() != nil {
		return nil, nil, notDated("the token is not signed by its certificate")
	}
	if !slices.Equal(signer.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageTimeStamping}) {
		return nil, nil, notDated("the certificate of %s is not for timestamps", nameOf(signer))
	}
	opts := x509.VerifyOptions{Roots: a.Roots, Intermediates: x509.NewCertPool(), CurrentTime: t.Time, KeyUsages: signer.ExtKeyUsage}
	for _, c := range signed.Certificates {
		opts.Intermediates.AddCert(c)
	}
	var chains [][]*x509.Certificate
	if a.Roots != nil {
		chains, _ = signer.Verify(opts) // on failure, try the built-in roots
	}
	if len(chains) == 0 {
		if opts.Roots, err = builtinRoots(); err != nil {
			return nil, nil, notDated("%v", err)
		}
		if chains, err = signer.Verify(opts); err != nil {
			return nil, nil, notDated("%s is no authority that this machine trusts for that time; --timestamp-ca FILE adds its root", nameOf(signer))
		}
	}
	return t, slices.MinFunc(chains, func(x, y []*x509.Certificate) int { return len(x) - len(y) }), nil
}

// nameOf returns the certificate's organization or common name, sanitized and truncated because it is untrusted.
func nameOf(c *x509.Certificate) string {
	name := append(c.Subject.Organization, c.Subject.CommonName)[0]
	plain := []rune(strings.Join(strings.FieldsFunc(name, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " "))
	if len(plain) == 0 {
		return "an authority without a name"
	}
	return string(plain[:min(len(plain), 64)])
}
