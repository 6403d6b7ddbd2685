package main

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// pemView shows an author's public keys in PEM, for cosign and openssl.
func pemView(a api.AuthorStatus) view {
	v := view{value: a, names: []string{a.Author}}
	for _, verifier := range a.VerifierKeys {
		if text, err := vkeyToPEM(verifier); err == nil { // skip keys that are not Ed25519
			v.lines = append(v.lines, strings.Split(strings.TrimSpace(text), "\n")...)
		}
	}
	return v
}

// vkeyToPEM writes the key of a C2SP vkey, NAME+ID+KEY, as a PKIX public key in PEM.
func vkeyToPEM(verifier string) (string, error) {
	parts := strings.SplitN(verifier, "+", 3) // the key may have a + in it
	b, err := base64.StdEncoding.DecodeString(parts[len(parts)-1])
	if err != nil {
		return "", err
	}
	const ed25519Key = 0x01 // vkey algorithm byte
	if len(b) != 1+ed25519.PublicKeySize || b[0] != ed25519Key {
		return "", errors.New("it is not an Ed25519 key")
	}
	der, err := x509.MarshalPKIXPublicKey(ed25519.PublicKey(b[1:]))
	if err != nil {
		return "", err
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})), nil
}
