package ledger

import (
	"encoding/json"
	"fmt"
)

// sigstoreBundle is the JSON form of a Sigstore bundle (https://github.com/sigstore/protobuf-specs). Sigstore's tools
// require a DSSE envelope with exactly one signature and no keyid.
type sigstoreBundle struct {
	MediaType string `json:"mediaType"`
	Material  struct {
		PublicKey struct {
			Hint string `json:"hint"`
		} `json:"publicKey"`
	} `json:"verificationMaterial"`
	Envelope struct {
		Payload     []byte              `json:"payload"`
		PayloadType string              `json:"payloadType"`
		Signatures  []sigstoreSignature `json:"signatures"`
	} `json:"dsseEnvelope"`
}

type sigstoreSignature struct {
	Sig []byte `json:"sig"`
}

// Bundles writes an entry as sigstore bundles of version 0.3, one for each key that signed.
// The hint of each is the fingerprint of the key.
func (e *Entry) Bundles() ([][]byte, error) {
	all := make([][]byte, len(e.envelope.signatures))
	for i, s := range e.envelope.signatures {
		b := sigstoreBundle{MediaType: "application/vnd.dev.sigstore.bundle.v0.3+json"}
		b.Material.PublicKey.Hint = s.keyID
		b.Envelope.Payload, b.Envelope.PayloadType = e.envelope.payload, payloadType
		b.Envelope.Signatures = []sigstoreSignature{{s.sig}}
		var err error
		if all[i], err = json.Marshal(b); err != nil {
			return nil, fmt.Errorf("writing entry %d of %s as a bundle: %w", e.Index, e.Author, err)
		}
	}
	return all, nil
}
