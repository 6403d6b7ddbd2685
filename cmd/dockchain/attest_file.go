package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/intoto"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/typed"
)

const (
	// maxPredicateFile limits the size, in bytes, of a file whose predicate goes into a log entry. It allows for white
	// space and envelopes, which are stripped. The ledger enforces the exact limit.
	maxPredicateFile = 256 << 10
	// maxCheckedFile is how many bytes of a file "dockchain attest" searches for in-toto statements, if it logs only
	// the file's digest.
	maxCheckedFile = 128 << 20
)

var errPredicateTooLarge = errors.New("the predicate is too large for a log entry")

// notJSONError reports a predicate that is not valid JSON. It also matches typed.ErrNotText, to get that error's hint.
type notJSONError struct{}

func (notJSONError) Error() string   { return api.ErrBadRequest.Error() + ": it is not valid JSON" }
func (notJSONError) Unwrap() []error { return []error{api.ErrBadRequest, typed.ErrNotText} }

// loadPredicate returns the content of an attested file as one JSON value. Statements on several lines become an array.
func loadPredicate(file io.Reader) (json.RawMessage, error) {
	b, err := io.ReadAll(io.LimitReader(file, maxPredicateFile+1))
	if err != nil {
		return nil, err
	}
	if len(b) > maxPredicateFile {
		return nil, errPredicateTooLarge
	}
	if b, err = typed.Saved(b); err != nil || json.Valid(b) {
		return b, err
	}
	statements, err := intoto.Parse(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if len(statements) == 0 {
		return nil, notJSONError{}
	}
	return json.Marshal(statements)
}

// describeContent returns the descriptor of a file that is attested by its digest. It also returns the file's in-toto
// statements, if any, without their predicates, so that the node can check their subjects.
func describeContent(file io.Reader, mediaType string) (*api.AttestedContent, json.RawMessage, error) {
	digester := digest.Canonical.Digester()
	start, err := io.ReadAll(io.TeeReader(io.LimitReader(file, maxCheckedFile), digester.Hash()))
	if err != nil {
		return nil, nil, err
	}
	rest, err := io.Copy(digester.Hash(), file)
	if err != nil {
		return nil, nil, err
	}
	content := &api.AttestedContent{
		MediaType: mediaType,
		Digest:    digester.Digest().String(),
		Size:      int64(len(start)) + rest,
	}
	if rest > 0 {
		return content, nil, nil
	}
	if text, err := typed.Saved(start); err == nil {
		start = text
	}
	statements, err := intoto.Parse(start)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if len(statements) == 0 {
		return content, nil, nil
	}
	for i := range statements {
		statements[i].Predicate = nil
	}
	subjects, err := json.Marshal(statements)
	return content, subjects, err
}
