package cosign

import (
	"fmt"
	"strconv"

	"github.com/opencontainers/go-digest"
)

const (
	claimType     = "cosign container image signature"
	statementType = "application/vnd.in-toto+json"
	// signPredicate is the predicate type of image signatures. Other types, such as scan results and SBOMs, describe
	// an image without approving it.
	signPredicate = "https://sigstore.dev/cosign/sign/v1"
)

// simplePayload is the image that a simple signing document names.
type simplePayload struct {
	repository string
	digest     digest.Digest
}

// parseSimplePayload parses a simple signing document:
//
//	{"critical":{"identity":{"docker-reference":"quay.io/org/app"},
//	 "image":{"docker-manifest-digest":"sha256:…"},"type":"cosign container image signature"},"optional":null}
func parseSimplePayload(b []byte) (simplePayload, error) {
	var doc struct {
		Critical struct {
			Identity struct {
				Reference string `json:"docker-reference"`
			} `json:"identity"`
			Image struct {
				Digest string `json:"docker-manifest-digest"`
			} `json:"image"`
			Type string `json:"type"`
		} `json:"critical"`
	}
	if err := unmarshal(b, &doc); err != nil {
		return simplePayload{}, err
	}
	if doc.Critical.Type != claimType {
		return simplePayload{}, fmt.Errorf("%w: it is a %.60q", ErrUnreadable, doc.Critical.Type)
	}
	return simplePayload{repositoryOf(doc.Critical.Identity.Reference), digest.Digest(doc.Critical.Image.Digest)}, nil
}

// readStatement reports whether the in-toto statement b signs the image with digest d:
//
//	{"_type":"https://in-toto.io/Statement/v1","subject":[{"digest":{"sha256":"…"}}],
//	 "predicateType":"https://sigstore.dev/cosign/sign/v1","predicate":{}}
func readStatement(b []byte, d digest.Digest) (bool, error) {
	var doc struct {
		Type    string `json:"_type"`
		Subject []struct {
			Digest map[string]string `json:"digest"`
		} `json:"subject"`
		Predicate string `json:"predicateType"`
	}
	if err := unmarshal(b, &doc); err != nil {
		return false, err
	}
	switch doc.Type {
	case "https://in-toto.io/Statement/v1", "https://in-toto.io/Statement/v0.1":
	default:
		return false, fmt.Errorf("%w: it is a %.60q", ErrUnreadable, doc.Type)
	}
	if doc.Predicate != signPredicate {
		return false, fmt.Errorf("%w: it is a statement of type %.100q", ErrUnreadable, doc.Predicate)
	}
	for _, s := range doc.Subject {
		if hex := s.Digest[d.Algorithm().String()]; hex != "" && hex == d.Encoded() {
			return true, nil
		}
	}
	return false, nil
}

// pae returns the bytes that are signed for payload: its DSSE pre-authentication encoding
// (https://github.com/secure-systems-lab/dsse/blob/master/protocol.md).
func pae(payload []byte) []byte {
	b := []byte("DSSEv1 " + strconv.Itoa(len(statementType)) + " " + statementType + " " + strconv.Itoa(len(payload)) + " ")
	return append(b, payload...)
}
