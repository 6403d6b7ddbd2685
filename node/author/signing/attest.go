package signing

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/intoto"
	"github.com/dockchains/dockchain/node/api"
)

// BuildAttest builds the unsigned attestation for req. If the image has no release, it is looked up in the registries
// given by in.
func (signer *Signer) BuildAttest(ctx context.Context, req api.AttestRequest, in Sources) (*ledger.Attest, error) {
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
		if err := setPredicate(st, req.Predicate); err != nil {
			return nil, err
		}
	}
	return st, nil
}

// Attest signs an attestation about a release, or about any other image that [Signer.Endorse] accepts.
func (signer *Signer) Attest(ctx context.Context, req api.AttestRequest, in Sources) (api.Said, error) {
	st, err := signer.BuildAttest(ctx, req, in)
	if err != nil {
		return api.Said{}, err
	}
	return signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) {
		return signer.findStatement(string(st.Subject), func(s ledger.Statement) bool {
			a, ok := s.(*ledger.Attest)
			return ok && a.Name == st.Name && a.PredicateType == st.PredicateType && bytes.Equal(a.Predicate, st.Predicate) &&
				(a.Content == nil) == (st.Content == nil) && (a.Content == nil || *a.Content == *st.Content)
		})
	})
}

// setPredicate sets st's predicate from document, which is a bare predicate or holds an in-toto statement about
// st.Subject. If st refers to its content by digest, only the statement's type is used.
func setPredicate(st *ledger.Attest, document []byte) error {
	statements, err := intoto.Parse(document)
	if err != nil {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if len(statements) > 0 {
		s, err := selectStatement(statements, st.Subject, st.PredicateType)
		if err != nil {
			return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
		st.PredicateType, document = s.PredicateType, s.Predicate
		if st.Content != nil {
			return nil
		}
		if len(document) == 0 || string(document) == "null" { // in-toto treats a missing predicate as empty
			document = []byte("{}")
		}
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, document); err != nil {
		return fmt.Errorf("%w: the predicate is not JSON: %w", api.ErrBadRequest, err)
	}
	st.Predicate = compact.Bytes()
	return nil
}

// selectStatement returns the only statement about image that has the predicate type kind, or any type if kind is "".
// all must not be empty, and is modified.
func selectStatement(all []intoto.Statement, image digest.Digest, kind string) (*intoto.Statement, error) {
	subjects := all[0].Subject
	all = slices.DeleteFunc(all, func(s intoto.Statement) bool { return !s.IsAbout(image) })
	if len(all) == 0 {
		err := fmt.Errorf("the statement is not about %s", image)
		if len(subjects) > 0 && subjects[0].Digest["sha256"] != "" {
			err = fmt.Errorf("%w, but about sha256:%.64s", err, subjects[0].Digest["sha256"])
		}
		return nil, err
	}
	var found *intoto.Statement
	for _, s := range all {
		switch {
		case kind != "" && s.PredicateType != kind:
		case found == nil:
			found = &s
		case s.PredicateType != found.PredicateType:
			return nil, fmt.Errorf("the statements have several types, such as %q and %q; choose one with --type",
				found.PredicateType, s.PredicateType)
		case !bytes.Equal(s.Predicate, found.Predicate):
			return nil, fmt.Errorf("several statements have the type %q; attest them one at a time", s.PredicateType)
		}
	}
	if found == nil {
		return nil, fmt.Errorf("the statement has the type %q, not %q", all[0].PredicateType, kind)
	}
	return found, nil
}
