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
	"iter"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/rawjson"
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
// predicate. A malformed statement is an error, and so is an envelope or a bundle without a statement. The predicates
// may share memory with file.
func Parse(file []byte) (all []Statement, err error) {
	for value, syntaxErr := range splitValues(file) {
		if syntaxErr != nil && len(all) > 0 {
			return nil, fmt.Errorf("after statement %d: %w", len(all), syntaxErr)
		}
		s, err := unwrap(value, 0)
		if err != nil {
			return nil, err
		}
		if s != nil {
			all = append(all, *s)
		}
	}
	return all, nil
}

// splitValues returns the elements of a JSON array, or else the consecutive JSON values up to the first error.
func splitValues(file []byte) iter.Seq2[rawjson.Value, error] {
	return func(yield func(rawjson.Value, error) bool) {
		switch whole := rawjson.Parse(file); {
		case whole.IsArray():
			for value := range whole.Elements() {
				if !yield(value, nil) {
					return
				}
			}
		case whole != nil:
			yield(whole, nil)
		default:
			for d := json.NewDecoder(bytes.NewReader(file)); ; {
				var value json.RawMessage
				err := d.Decode(&value)
				if errors.Is(err, io.EOF) {
					return
				}
				wantsMore := yield(rawjson.Value(value), err)
				if !wantsMore || err != nil {
					return
				}
			}
		}
	}
}

// unwrap returns the statement that v is or contains, or nil if v has none of the known formats. depth counts the
// bundles and envelopes around v.
func unwrap(v rawjson.Value, depth int) (*Statement, error) {
	hasText := func(name string) bool { return len(v.Get(name).Bytes()) > 0 }
	switch {
	case strings.HasPrefix(v.Get("_type").Text(), statementTypePrefix),
		hasText("predicateType") && (v.Get("subject") != nil || v.Get("predicate") != nil):
		return decodeStatement(v)
	case depth == maxWrappers:
	case v.Get("dsseEnvelope") != nil, strings.HasPrefix(v.Get("mediaType").Text(), bundleTypePrefix):
		return unwrap(v.Get("dsseEnvelope"), depth+1)
	case hasText("base64Signature"):
		return unwrap(decodeBase64(v.Get("base64Signature")), depth+1)
	case hasText("payload") && (hasText("payloadType") || depth > 0):
		return unwrap(decodeBase64(v.Get("payload")), depth+1)
	case depth == 0:
		return nil, nil
	}
	return nil, errors.New("the envelope or bundle holds no in-toto statement")
}

// decodeStatement decodes a statement, without copying its predicate.
func decodeStatement(v rawjson.Value) (*Statement, error) {
	var header struct {
		Type          string    `json:"_type"`
		Subject       []Subject `json:"subject"`
		PredicateType string    `json:"predicateType"`
	}
	if err := json.Unmarshal(v, &header); err != nil {
		return nil, fmt.Errorf("the in-toto statement is malformed: %w", err)
	}
	return &Statement{
		Type:          header.Type,
		Subject:       header.Subject,
		PredicateType: header.PredicateType,
		Predicate:     json.RawMessage(v.Get("predicate")),
	}, nil
}

// decodeBase64 returns the JSON value in a string of standard or URL-safe base64, because DSSE envelopes may use
// either. It returns nil for invalid input.
func decodeBase64(v rawjson.Value) rawjson.Value {
	text := bytes.TrimRight(v.Bytes(), "=\r\n")
	encoding := base64.RawStdEncoding
	if bytes.ContainsAny(text, "-_") {
		encoding = base64.RawURLEncoding
	}
	decoded := make([]byte, encoding.DecodedLen(len(text)))
	n, err := encoding.Decode(decoded, text)
	if err != nil {
		return nil
	}
	return rawjson.Parse(decoded[:n])
}
