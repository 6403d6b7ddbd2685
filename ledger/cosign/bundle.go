package cosign

import (
	"fmt"
	"strings"
)

// Media types and annotations of cosign signatures in registries. A bundle's media type may carry its version as a
// parameter.
const (
	SimpleType = "application/vnd.dev.cosign.simplesigning.v1+json"
	bundleType = "application/vnd.dev.sigstore.bundle"
	// Annotation is the annotation key that holds the base64 signature of a SimpleType layer.
	Annotation = "dev.cosignproject.cosign/signature"
	// Certificate is the annotation key that holds the certificate of a keyless signature.
	Certificate = "dev.sigstore.cosign/certificate"
)

// Input size limits.
const (
	// MaxPayload bounds a document that is signed, in bytes.
	MaxPayload = 16 << 10
	// MaxBundle bounds a bundle, in bytes.
	MaxBundle    = 256 << 10
	maxSignature = 4 << 10 // maximum length of a signature, in base64 characters
)

// IsBundle reports whether mediaType denotes a Sigstore bundle.
func IsBundle(mediaType string) bool {
	return strings.HasPrefix(mediaType, bundleType+".") || strings.HasPrefix(mediaType, bundleType+"+")
}

// predicateKey is the manifest annotation that holds the predicate type of a bundle's statement.
const predicateKey = "dev.sigstore.bundle.predicateType"

// MayBe reports whether an OCI referrer with this artifact type and these annotations could be a signature.
func MayBe(artifactType string, annotations map[string]string) bool {
	if p, ok := annotations[predicateKey]; ok && p != signPredicate {
		return false
	}
	switch artifactType {
	case "", "application/vnd.oci.image.config.v1+json", "application/vnd.oci.empty.v1+json":
		return true // some referrers have no specific artifact type
	}
	return IsBundle(artifactType) || strings.HasPrefix(artifactType, "application/vnd.dev.cosign.")
}

// ReadSimple parses a signature in the older simple signing format. payload is the signed document, and annotation is
// the base64 signature from the layer's annotations.
func ReadSimple(payload []byte, annotation string) (Signature, error) {
	sig, err := readSignature(annotation)
	if err != nil {
		return Signature{}, err
	}
	if len(payload) > MaxPayload {
		return Signature{}, fmt.Errorf("%w: %d bytes", ErrUnreadable, len(payload))
	}
	if _, err := parseSimplePayload(payload); err != nil {
		return Signature{}, err
	}
	return Signature{Simple, payload, sig}, nil
}

// ReadBundle returns the key-based signatures in a Sigstore bundle, unverified. It skips certificate-based signatures
// and payloads that are oversized or are not in-toto statements.
func ReadBundle(b []byte) ([]Signature, error) {
	if len(b) > MaxBundle {
		return nil, fmt.Errorf("%w: a bundle of %d bytes", ErrUnreadable, len(b))
	}
	var doc struct {
		MediaType string `json:"mediaType"`
		Material  struct {
			Key *struct{} `json:"publicKey"`
		} `json:"verificationMaterial"`
		Envelope *struct {
			Payload    string `json:"payload"`
			Type       string `json:"payloadType"`
			Signatures []struct {
				Signature string `json:"sig"`
			} `json:"signatures"`
		} `json:"dsseEnvelope"`
		Message *struct {
			Signature string `json:"signature"`
		} `json:"messageSignature"`
	}
	if err := unmarshal(b, &doc); err != nil {
		return nil, err
	}
	switch {
	case !IsBundle(doc.MediaType) || (doc.Envelope == nil) == (doc.Message == nil):
		return nil, fmt.Errorf("%w: not a sigstore bundle", ErrUnreadable)
	case doc.Material.Key == nil:
		return nil, nil
	case doc.Message != nil:
		sig, err := readSignature(doc.Message.Signature)
		if err != nil {
			return nil, err
		}
		return []Signature{{Form: Bare, Signature: sig}}, nil
	case doc.Envelope.Type != statementType:
		return nil, nil
	}
	payload, err := decodeBase64(doc.Envelope.Payload)
	if err != nil || len(payload) > MaxPayload {
		return nil, err // an oversized payload is not a plain image signature
	}
	var all []Signature
	for _, s := range doc.Envelope.Signatures {
		sig, err := readSignature(s.Signature)
		if err != nil {
			return nil, err
		}
		all = append(all, Signature{Statement, payload, sig})
	}
	return all, nil
}
