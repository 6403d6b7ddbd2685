package authorlog

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/typed"
)

// AttestRequest asks to attach a signed statement to an image, as an in-toto predicate.
type AttestRequest struct {
	Target        string `json:"target"` // the image: a name, a magnet link or a digest
	PredicateType string `json:"predicate_type,omitempty"`
	// Predicate is a JSON object, or a complete in-toto statement about this image, which has its own
	// type.
	Predicate json.RawMessage  `json:"predicate,omitempty"`
	Content   *AttestedContent `json:"content,omitempty"` // where the predicate is, instead of Predicate
	Way
}

// BuildAttest builds the unsigned attestation for req.
func (signer *Signer) BuildAttest(ctx context.Context, req AttestRequest, in Sources) (*ledger.Attest, error) {
	st := &ledger.Attest{PredicateType: typed.Word(req.PredicateType)}
	if rec, err := signer.knownImage(ctx, req.Target); err == nil {
		st.Name, st.Subject = rec.Repo+":"+rec.Tag, rec.Digest
	} else {
		img, err := imageFinder{signer, in}.find(ctx, req.Target)
		if err != nil {
			return nil, err
		}
		st.Name, st.Subject = img.repository(), img.digest
	}
	if c := req.Content; c != nil {
		st.Content = &ledger.Descriptor{MediaType: c.MediaType, Digest: digest.Digest(c.Digest), Size: c.Size}
	}
	if len(req.Predicate) > 0 {
		if err := predicateOf(st, req.Predicate); err != nil {
			return nil, err
		}
	}
	return st, nil
}

// Attest signs an attestation about a release, or about any other image that [Signer.Endorse] accepts.
func (signer *Signer) Attest(ctx context.Context, req AttestRequest, in Sources) (Appended, error) {
	st, err := signer.BuildAttest(ctx, req, in)
	if err != nil {
		return Appended{}, err
	}
	return signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) {
		return signer.findStatement(string(st.Subject), func(s ledger.Statement) bool {
			a, ok := s.(*ledger.Attest)
			return ok && a.Name == st.Name && a.PredicateType == st.PredicateType && bytes.Equal(a.Predicate, st.Predicate) &&
				(a.Content == nil) == (st.Content == nil) && (a.Content == nil || *a.Content == *st.Content)
		})
	})
}

// inTotoStatement is the type of statements of in-toto's attestation framework, v1.
const inTotoStatement = "https://in-toto.io/Statement/v1"

// predicateOf sets st's predicate from document, which is either a bare predicate or an in-toto statement about the
// same image.
func predicateOf(st *ledger.Attest, document []byte) error {
	var compact bytes.Buffer
	if err := json.Compact(&compact, document); err != nil {
		return fmt.Errorf("%w: the predicate is not JSON: %w", errdefs.ErrBadRequest, err)
	}
	st.Predicate = compact.Bytes()
	var s struct {
		Type    string `json:"_type"`
		Subject []struct {
			Digest map[string]string `json:"digest"`
		} `json:"subject"`
		PredicateType string          `json:"predicateType"`
		Predicate     json.RawMessage `json:"predicate"`
	}
	if json.Unmarshal(st.Predicate, &s) != nil || s.Type != inTotoStatement {
		return nil // a bare predicate
	}
	if st.PredicateType != "" && st.PredicateType != s.PredicateType {
		return fmt.Errorf("%w: the statement has the type %q, not %q", errdefs.ErrBadRequest, s.PredicateType, st.PredicateType)
	}
	st.PredicateType, st.Predicate = s.PredicateType, s.Predicate
	for _, subject := range s.Subject {
		if subject.Digest[string(st.Subject.Algorithm())] == st.Subject.Encoded() {
			return nil
		}
	}
	return fmt.Errorf("%w: the statement is not about %s", errdefs.ErrBadRequest, st.Subject)
}
