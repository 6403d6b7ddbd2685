package gpg

import (
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger/openpgp"
)

// Read parses detached signatures, armored or binary. The results have no Key.
func Read(file []byte) ([]*Signed, error) {
	if text, err := typed.Saved(file); err == nil {
		file = text // otherwise the file is binary
	}
	found, err := openpgp.ReadSignatures(file)
	all := make([]*Signed, len(found))
	for i, s := range found {
		all[i] = &Signed{Signature: s}
	}
	return all, err
}

// Bytes returns the signature in binary form.
func (s *Signed) Bytes() []byte { return s.Signature.Bytes() }
