package dated

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"
)

// otsHeader is the magic number of an OpenTimestamps file, followed by major version 1.
const otsHeader = "\x00OpenTimestamps\x00\x00Proof\x00\xbf\x89\xe2\xe8\x84\xe8\x92\x94" + "\x01"

// Export returns the stamp as a file for other tools: an RFC 3161 response (.tsr) with the authority's certificates,
// or a detached OpenTimestamps proof (.ots). Both date p.Checkpoint.Text(). Export verifies nothing.
func (p Proof) Export() ([]byte, error) {
	switch p.Stamp.Kind {
	case Authority:
		var b cryptobyte.Builder
		b.AddASN1(asn1.SEQUENCE, func(b *cryptobyte.Builder) {
			const granted = 0
			b.AddASN1(asn1.SEQUENCE, func(b *cryptobyte.Builder) { b.AddASN1Int64(granted) })
			b.AddBytes(withCertificates(p.Stamp.Token, p.Stamp.Certificates))
		})
		return b.Bytes()
	case Bitcoin:
		sum := sha256.Sum256([]byte(p.Checkpoint.Text()))
		return slices.Concat([]byte(otsHeader), []byte{opSHA256}, sum[:], p.Stamp.Token), nil
	}
	return nil, notDated("unknown kind of stamp: %d", p.Stamp.Kind)
}

// withCertificates replaces the certificates in a token, which its signature does not cover (RFC 5652, section 5.1).
// A token that is not in DER is returned unchanged.
func withCertificates(token []byte, certs [][]byte) []byte {
	tag0 := asn1.Tag(0).ContextSpecific().Constructed()
	in := cryptobyte.String(token)
	var info, contentType, content, signed, version, algorithms, payload cryptobyte.String
	if !in.ReadASN1(&info, asn1.SEQUENCE) ||
		!info.ReadASN1Element(&contentType, asn1.OBJECT_IDENTIFIER) ||
		!info.ReadASN1(&content, tag0) ||
		!content.ReadASN1(&signed, asn1.SEQUENCE) ||
		!signed.ReadASN1Element(&version, asn1.INTEGER) ||
		!signed.ReadASN1Element(&algorithms, asn1.SET) ||
		!signed.ReadASN1Element(&payload, asn1.SEQUENCE) ||
		!signed.SkipOptionalASN1(tag0) {
		return token
	}
	certs = slices.SortedFunc(slices.Values(certs), bytes.Compare) // DER sorts a SET OF
	var b cryptobyte.Builder
	b.AddASN1(asn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddBytes(contentType)
		b.AddASN1(tag0, func(b *cryptobyte.Builder) {
			b.AddASN1(asn1.SEQUENCE, func(b *cryptobyte.Builder) {
				b.AddBytes(slices.Concat(version, algorithms, payload))
				if len(certs) > 0 {
					b.AddASN1(tag0, func(b *cryptobyte.Builder) { b.AddBytes(slices.Concat(certs...)) })
				}
				b.AddBytes(signed)
			})
		})
	})
	return b.BytesOrPanic()
}
