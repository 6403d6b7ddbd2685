// Package openpgp verifies detached OpenPGP signatures (RFC 9580, RFC 4880) by the keys
// that people publish, without GnuPG. It reads no private keys and makes no signatures.
//
//	keys, err := openpgp.ReadKeys(file)         // alice.asc, or a binary export
//	signatures, err := openpgp.ReadSignatures(other) // debian.tar.6FD2ECE3.sig
//	data := openpgp.Over(signatures...)
//	_, err = io.Copy(data, archive)             // hashed once for all of them
//	fault := keys[0].Check(signatures[0], data, time.Now())
//
// Key validity is evaluated at the time of the check, not at the time that a signature claims,
// because anyone with a stolen key can backdate a signature.
package openpgp

import "errors"

// Errors returned for input that is not a public key or a detached signature.
var (
	ErrNoKey       = errors.New("not an OpenPGP public key")
	ErrPrivate     = errors.New("a private OpenPGP key")
	ErrNoSignature = errors.New("not a detached OpenPGP signature")
)

// Values of Fault.Word.
const (
	Expired = "expired"
	Revoked = "revoked"
	Weak    = "weak"    // insecure: SHA-1, or an RSA key below 2048 bits
	Altered = "altered" // the data does not match the signature
	Unfit   = "unfit"   // wrong signature type, or a key that may not sign
)

// Fault explains why a signature or key is rejected.
type Fault struct {
	Word string // category, such as Expired or Revoked
	Why  string // optional human-readable detail
}

func (f *Fault) Error() string {
	if f.Why == "" {
		return f.Word
	}
	return f.Word + ", " + f.Why
}
