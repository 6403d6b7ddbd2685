package people

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/api"
)

// Key is a person's public key: an author id, an OpenPGP key with its subkeys, or a cosign key.
type Key struct {
	Author  ledger.AuthorID
	OpenPGP *openpgp.Key
	Cosign  *cosign.Key
}

// ReadKeys parses an author id, or a file of OpenPGP (armored or binary) and cosign public keys.
func ReadKeys(text []byte) ([]Key, error) {
	if id, err := ledger.ParseAuthorID(strings.ToLower(typed.Word(string(clipped(text))))); err == nil {
		return []Key{{Author: id}}, nil
	}
	if saved, err := typed.Saved(text); err == nil {
		text = bytes.ReplaceAll(saved, []byte("\u00a0"), []byte(" ")) // binary keys are left unchanged
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, fmt.Errorf("%w: it is empty", api.ErrBadKey)
	}
	cosigned, rest, err := cosign.ReadKeys(text)
	if errors.Is(err, cosign.ErrPrivate) {
		return nil, privateKeyError(err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadKey, err)
	}
	var keys []Key
	for _, k := range cosigned {
		keys = append(keys, Key{Cosign: k})
	}
	if len(keys) > 0 && !bytes.Contains(rest, []byte("-----BEGIN PGP ")) {
		return keys, nil
	}
	if bytes.Contains(rest, []byte("-----BEGIN PGP PRIVATE")) {
		return nil, privateKeyError(openpgp.ErrPrivate)
	}
	found, err := openpgp.ReadKeys(rest)
	if errors.Is(err, openpgp.ErrPrivate) {
		return nil, privateKeyError(err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: it is neither an author id nor a public key of OpenPGP or cosign: %w", api.ErrBadKey, err)
	}
	for _, k := range found {
		keys = append(keys, Key{OpenPGP: k})
	}
	return keys, nil
}

// clipped truncates text to a length that still fits an author id with surrounding spaces and quotes.
func clipped(text []byte) []byte { return text[:min(len(text), 200)] }

func privateKeyError(err error) error {
	return fmt.Errorf("%w: it is %w, which only its owner should have; use the public key", api.ErrBadKey, err)
}

// ID returns the key's identifier: an author id, "openpgp:" + fingerprint, or "cosign:" + SHA-256.
func (k Key) ID() string {
	switch {
	case k.OpenPGP != nil:
		return "openpgp:" + k.OpenPGP.Fingerprint()
	case k.Cosign != nil:
		return "cosign:" + k.Cosign.Fingerprint()
	}
	return string(k.Author)
}

// names returns all IDs that a signature may use for k, including those of OpenPGP subkeys.
func (k Key) names() []string {
	if k.OpenPGP == nil {
		return []string{k.ID()}
	}
	all := k.OpenPGP.Fingerprints()
	for i := range all {
		all[i] = "openpgp:" + all[i]
	}
	return all
}

// Text returns the key as stored in the trust file, without third-party certifications.
func (k Key) Text() string {
	switch {
	case k.OpenPGP != nil:
		return k.OpenPGP.Armor()
	case k.Cosign != nil:
		return k.Cosign.PEM()
	}
	return string(k.Author)
}

// State returns why k is invalid at the time now, such as expiry or revocation, or nil if it is valid.
func (k Key) State(now time.Time) *Fault {
	if k.OpenPGP == nil {
		return nil
	}
	if f := k.OpenPGP.State(now); f != nil {
		return &Fault{f.Word, f.Why}
	}
	return nil
}

// Fault is the reason why a signature or key is not accepted.
type Fault struct {
	Word string // a status from package openpgp, such as "expired"
	Why  string // optional detail, as a sentence fragment
}

// String formats f for display: "expired since 2020-01-02", "weak, it rests on SHA-1".
func (f Fault) String() string {
	switch {
	case f.Why == "":
		return f.Word
	case strings.HasPrefix(f.Why, "since "):
		return f.Word + " " + f.Why
	}
	return f.Word + ", " + f.Why
}

// replacedBy returns the key to keep when next, another copy of k, is added. No copy undoes a revocation.
func (k Key) replacedBy(next Key) Key {
	if k.OpenPGP == nil || !k.OpenPGP.HasRevocation() {
		return next
	}
	merged, err := openpgp.Merge(k.OpenPGP, next.OpenPGP)
	if err != nil || !merged[0].HasRevocation() { // next is malformed
		return k
	}
	next.OpenPGP = merged[0]
	return next
}
