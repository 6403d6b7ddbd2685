package cosign

import (
	"fmt"
	"strings"
)

// What registries have as signatures, by media type. That of a bundle may have its version
// as a parameter.
const (
	SimpleType = "application/vnd.dev.cosign.simplesigning.v1+json"
	bundleType = "application/vnd.dev.sigstore.bundle"
	// Annotation of a layer of SimpleType: its signature, in base64.
	Annotation = "dev.cosignproject.cosign/signature"
	// Certificate is there where no key of somebody's own signed it.
	Certificate = "dev.sigstore.cosign/certificate"
)

// Bounds of what is read.
const (
	// MaxPayload bounds a document that is signed, in bytes.
	MaxPayload = 16 << 10
	// MaxBundle bounds a bundle, in bytes.
	MaxBundle    = 256 << 10
	maxSignature = 4 << 10 // letters of base64
)

// IsBundle tells the media types of sigstore's bundles.
func IsBundle(mediaType string) bool {
	return strings.HasPrefix(mediaType, bundleType+".") || strings.HasPrefix(mediaType, bundleType+"+")
}

// predicateKey annotates manifests of bundles with the type of their statement.
const predicateKey = "dev.sigstore.bundle.predicateType"

// MayBe tells of what refers to an image, as its registry lists it, whether it may be a
// signature.
func MayBe(artifactType string, annotations map[string]string) bool {
	if p, ok := annotations[predicateKey]; ok && p != signPredicate {
		return false
	}
	switch artifactType {
	case "", "application/vnd.oci.image.config.v1+json", "application/vnd.oci.empty.v1+json":
		return true // some do not say what it is
	}
	return IsBundle(artifactType) || strings.HasPrefix(artifactType, "application/vnd.dev.cosign.")
}

// ReadSimple reads a signature of the old form: the document, and its signature as the layer
// is annotated with it.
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

// ReadBundle reads the signatures in a sigstore bundle: those by a key, for others, by
// certificates, are for nobody here, and neither are statements that sign no image.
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
		return nil, err // nothing of that size signs an image alone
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
