// Package intoto finds in-toto statements in the files that build services and signing tools write. It verifies no
// signatures.
//
// A file holds one JSON value, several in a row (JSON Lines), or an array of them. Each is one of:
//
//	a statement, version 0.1 or 1  {"_type": …, "subject": …, "predicateType": …, "predicate": …}
//	a DSSE envelope                {"payloadType": …, "payload": STATEMENT IN BASE64}
//	a Sigstore bundle              {"mediaType": …, "dsseEnvelope": ENVELOPE}
//	cosign's older bundle          {"base64Signature": ENVELOPE IN BASE64}
//
// The specifications are at github.com/in-toto/attestation, github.com/secure-systems-lab/dsse and
// github.com/sigstore/protobuf-specs.
package intoto

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
)

const (
	statementTypePrefix = "https://in-toto.io/Statement/"
	bundleTypePrefix    = "application/vnd.dev.sigstore.bundle"
	// maxWrappers limits the bundles and envelopes around one statement.
	maxWrappers = 2
)

// A Statement says something, the predicate, about one or more subjects.
type Statement struct {
	Type          string          `json:"_type"`
	Subject       []Subject       `json:"subject"`
	PredicateType string          `json:"predicateType"`
	Predicate     json.RawMessage `json:"predicate,omitempty"`
}

// A Subject identifies an image or another artifact.
type Subject struct {
	Digest map[string]string `json:"digest"` // hashes in hex, by algorithm
}

// IsAbout reports whether d is one of the subjects of s.
func (s Statement) IsAbout(d digest.Digest) bool {
	return slices.ContainsFunc(s.Subject, func(subject Subject) bool {
		return strings.EqualFold(subject.Digest[d.Algorithm().String()], d.Encoded())
	})
}

// Parse returns the statements in a file. It returns none, and no error, for a file of another kind, such as a bare
// predicate. A malformed statement is an error, and so is an envelope or a bundle without a statement.
func Parse(file []byte) (all []Statement, err error) {
	values, syntaxErr := splitValues(file)
	for _, value := range values {
		s, err := unwrap(value, 0)
		if err != nil {
			return nil, err
		}
		if s != nil {
			all = append(all, *s)
		}
	}
	if syntaxErr != nil && len(all) > 0 {
		return nil, fmt.Errorf("after statement %d: %w", len(all), syntaxErr)
	}
	return all, nil
}

// splitValues returns the elements of a JSON array, or else the consecutive JSON values up to the first error.
func splitValues(file []byte) (values []json.RawMessage, err error) {
	if json.Unmarshal(file, &values) == nil {
		return values, nil
	}
	for d := json.NewDecoder(bytes.NewReader(file)); ; {
		var value json.RawMessage
		if err := d.Decode(&value); errors.Is(err, io.EOF) {
			return values, nil
		} else if err != nil {
			return values, err
		}
		values = append(values, value)
	}
}

// unwrap returns the statement that value is or contains, or nil if value has none of the known formats. depth counts
// the bundles and envelopes around value.
func unwrap(value []byte, depth int) (*Statement, error) {
	var v struct {
		Type                                  string `json:"_type"`
		MediaType, PredicateType              string
		PayloadType, Payload, Base64Signature string
		Subject, Predicate, DSSEEnvelope      json.RawMessage
	}
	_ = json.Unmarshal(value, &v) // fields of the right type are decoded despite errors
	switch {
	case strings.HasPrefix(v.Type, statementTypePrefix),
		v.PredicateType != "" && (v.Subject != nil || v.Predicate != nil):
		var s Statement
		if err := json.Unmarshal(value, &s); err != nil {
			return nil, fmt.Errorf("the in-toto statement is malformed: %w", err)
		}
		return &s, nil
	case depth == maxWrappers:
	case v.DSSEEnvelope != nil, strings.HasPrefix(v.MediaType, bundleTypePrefix):
		return unwrap(v.DSSEEnvelope, depth+1)
	case v.Base64Signature != "":
		return unwrap(decodeBase64(v.Base64Signature), depth+1)
	case v.Payload != "" && (v.PayloadType != "" || depth > 0):
		return unwrap(decodeBase64(v.Payload), depth+1)
	case depth == 0:
		return nil, nil
	}
	return nil, errors.New("the envelope or bundle holds no in-toto statement")
}

// decodeBase64 decodes standard or URL-safe base64, because DSSE envelopes may use either. It returns nil for invalid
// input.
func decodeBase64(text string) []byte {
	for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		if b, err := encoding.DecodeString(strings.TrimRight(text, "=\r\n")); err == nil {
			return b
		}
	}
	return nil
}
