// Package ed25519 signs and verifies Ed25519 signatures (RFC 8032) exactly as the standard library does, in little
// more than half the time. Signatures dominate the cost of writing and reading a log.
//
// It uses github.com/oasisprotocol/curve25519-voi, which has vector code for amd64 and is also used by CometBFT.
// Implementations differ on small-order points, non-canonical encodings and cofactored verification
// (https://hdevalence.ca/blog/2020-10-04-its-25519am), and nodes that differed would disagree about a log. This
// package therefore uses voi's standard library profile, and the tests compare the two on all those cases. For the
// same reason it avoids batch verification, which needs the cofactor: a small-order component of a commitment can
// cancel out in the sum, and checking each signature for one costs as much as batching saves.
//
// Signatures are deterministic and identical to the standard library's. Signing time does not depend on the key.
package ed25519

import (
	"crypto"
	"crypto/ed25519"

	voi "github.com/oasisprotocol/curve25519-voi/primitives/ed25519"
)

// Sign returns the signature of msg. It panics on a private key of a wrong length.
func Sign(private ed25519.PrivateKey, msg []byte) []byte {
	return voi.Sign(voi.PrivateKey(private), msg)
}

var options = voi.Options{Hash: crypto.Hash(0), Verify: voi.VerifyOptionsStdLib}

// Verify reports whether sig is a valid signature of msg by public. It returns false if a length is wrong.
func Verify(public, msg, sig []byte) bool {
	return len(public) == ed25519.PublicKeySize && len(sig) == ed25519.SignatureSize &&
		voi.VerifyWithOptions(public, msg, sig, &options)
}

// Key is a public key precomputed for repeated verification. Precomputing costs about a sixth of a verification, and
// saves as much on each use.
type Key struct{ expanded *voi.ExpandedPublicKey }

// Prepare precomputes public. If public is not a point on the curve, the returned Key rejects all signatures.
func Prepare(public []byte) Key {
	expanded, err := voi.NewExpandedPublicKey(public)
	if err != nil {
		return Key{}
	}
	return Key{expanded}
}

// Verify reports whether sig is a valid signature of msg by k.
func (k Key) Verify(msg, sig []byte) bool {
	return k.expanded != nil && len(sig) == ed25519.SignatureSize &&
		voi.VerifyExpandedWithOptions(k.expanded, msg, sig, &options)
}
