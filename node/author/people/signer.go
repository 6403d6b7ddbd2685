package people

import "github.com/dockchains/dockchain/ledger/openpgp"

// Signer returns the trusted OpenPGP key that s names as its issuer, or nil. It does not verify s.
func (t *Trust) Signer(s *openpgp.Signature) *openpgp.Key {
	for _, p := range t.People {
		for _, k := range p.Keys {
			if k.OpenPGP != nil && s.By(k.OpenPGP) {
				return k.OpenPGP
			}
		}
	}
	return nil
}
