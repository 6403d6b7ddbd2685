// Package cosign parses and verifies key-based cosign signatures (https://github.com/sigstore/cosign). It does not
// support certificates and contacts no servers.
package cosign

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"
)

// Errors returned for input that is not a usable public key.
var (
	ErrNoKey   = errors.New("not a public key of cosign")
	ErrPrivate = errors.New("a private key")
	ErrWeak    = errors.New("an RSA key below 2048 bits")
)

const publicKeyType = "PUBLIC KEY"

// Key is an ECDSA, Ed25519 or RSA public key, as "cosign generate-key-pair" writes it to cosign.pub (PKIX in PEM).
type Key struct {
	public crypto.PublicKey
	der    []byte
}

// ReadKey parses PEM data that contains exactly one public key.
func ReadKey(b []byte) (*Key, error) {
	block, rest := pem.Decode(b)
	switch {
	case block == nil:
		return nil, ErrNoKey
	case strings.Contains(block.Type, "PRIVATE KEY"):
		return nil, ErrPrivate
	}
	if next, _ := pem.Decode(rest); next != nil {
		return nil, fmt.Errorf("%w: the file has more than one", ErrNoKey)
	}
	der, err := pkix(block.Type, block.Bytes)
	if err != nil {
		return nil, err
	}
	public, err := x509.ParsePKIXPublicKey(der)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoKey, err)
	}
	switch k := public.(type) {
	case *ecdsa.PublicKey, ed25519.PublicKey:
	case *rsa.PublicKey:
		if k.N.BitLen() < 2048 {
			return nil, ErrWeak
		}
	default:
		return nil, fmt.Errorf("%w: cosign does not use keys of the type %T", ErrNoKey, public)
	}
	return &Key{public, der}, nil
}

// Fingerprint is the SHA-256 of the key, in hexadecimal digits.
func (k *Key) Fingerprint() string {
	sum := sha256.Sum256(k.der)
	return hex.EncodeToString(sum[:])
}

// PEM returns the key in the format of cosign.pub.
func (k *Key) PEM() string {
	var b bytes.Buffer
	_ = pem.Encode(&b, &pem.Block{Type: publicKeyType, Bytes: k.der}) // writing to a buffer cannot fail
	return b.String()
}

// Verify reports whether signature is k's signature of message. Like cosign, it accepts SHA-256 or the hash that
// matches the curve. RSA signatures use PKCS #1 v1.5.
func (k *Key) Verify(message, signature []byte) bool {
	sum := sha256.Sum256(message)
	switch public := k.public.(type) {
	case *ecdsa.PublicKey:
		if ecdsa.VerifyASN1(public, sum[:], signature) {
			return true
		}
		switch public.Curve {
		case elliptic.P384():
			sum := sha512.Sum384(message)
			return ecdsa.VerifyASN1(public, sum[:], signature)
		case elliptic.P521():
			sum := sha512.Sum512(message)
			return ecdsa.VerifyASN1(public, sum[:], signature)
		}
	case ed25519.PublicKey:
		sum := sha512.Sum512(message)
		return ed25519.Verify(public, message, signature) ||
			ed25519.VerifyWithOptions(public, sum[:], signature, &ed25519.Options{Hash: crypto.SHA512}) == nil
	case *rsa.PublicKey:
		return rsa.VerifyPKCS1v15(public, crypto.SHA256, sum[:], signature) == nil
	}
	return false
}

// signedDigest reports whether signature is k's signature of the content with digest d. It is always false for
// Ed25519, which needs the content itself.
func (k *Key) signedDigest(d digest.Digest, signature []byte) bool {
	sum, err := hex.DecodeString(d.Encoded())
	if err != nil || d.Algorithm() != digest.SHA256 {
		return false
	}
	switch public := k.public.(type) {
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(public, sum, signature)
	case *rsa.PublicKey:
		return rsa.VerifyPKCS1v15(public, crypto.SHA256, sum, signature) == nil
	}
	return false
}
