package authorlog

import (
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// formatSigstore is the proof format with one Sigstore bundle per line and signing key; see [ledger.Entry.Bundles].
const formatSigstore = "sigstore"

// sigstoreBundles converts p to Sigstore bundles. Revoked signatures and OpenPGP signatures are left out.
func sigstoreBundles(p api.LedgerProof) (api.LedgerProof, error) {
	entries, err := entriesIn([]byte(p.Proof))
	if err != nil {
		return p, err
	}
	var b strings.Builder
	for _, e := range entries {
		bundles, err := e.Bundles()
		if err != nil {
			return p, err
		}
		for _, one := range bundles {
			b.Write(append(one, '\n'))
		}
	}
	if b.Len() == 0 {
		return p, fmt.Errorf("%w: this image has no valid signature that sigstore's tools can read", api.ErrNotFound)
	}
	p.Proof = b.String()
	return p, nil
}

func entriesIn(proof []byte) (entries []*ledger.Entry, err error) {
	if !isSigned(proof) {
		p, err := decodeProof(proof)
		if err != nil {
			return nil, err
		}
		e, _, err := p.Verify()
		return []*ledger.Entry{e}, err
	}
	_, all, err := parseSignedProof(proof)
	for _, s := range all {
		if s.Revoked == "" && len(s.Image.OpenPGP) == 0 {
			entries = append(entries, s.Entry)
		}
	}
	return entries, err
}
