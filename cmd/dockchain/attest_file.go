package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/opencontainers/go-digest"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger/intoto"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// maxPredicateFile limits the size, in bytes, of a file whose predicate goes into a log entry. It allows for white
	// space and envelopes, which are stripped. The ledger enforces the exact limit.
	maxPredicateFile = 256 << 10
	// maxBufferedFile limits the size, in bytes, of a file that is parsed in memory. Larger ones are streamed.
	maxBufferedFile = 128 << 20
)

var errPredicateTooLarge = errors.New("the predicate is too large for a log entry")

// loadPredicate returns the content of an attested file as one JSON value. Statements on several lines become an array.
func loadPredicate(file io.Reader) (json.RawMessage, error) {
	b, err := io.ReadAll(io.LimitReader(file, maxPredicateFile+1))
	if err != nil {
		return nil, err
	}
	if len(b) > maxPredicateFile {
		return nil, filetype.Explain(b, errPredicateTooLarge)
	}
	text, err := typed.Decode(b)
	if err != nil {
		return nil, err
	}
	b = []byte(text)
	compact, syntaxErr := typed.CompactJSON(b)
	if syntaxErr == nil {
		return compact, nil
	}
	statements, err := intoto.Parse(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if len(statements) == 0 {
		return nil, filetype.Explain(b, fmt.Errorf("%w: it is not valid JSON: %w", api.ErrBadRequest, syntaxErr))
	}
	return json.Marshal(statements)
}

// describeContent returns the descriptor of a file that is attested by its digest. It also returns the file's in-toto
// statements, if any, without their predicates, so that the node can check their subjects.
func describeContent(file io.Reader, mediaType string, maxBuffered int) (*api.AttestedContent, json.RawMessage, error) {
	digester := digest.Canonical.Digester()
	counted := &io.LimitedReader{R: io.TeeReader(file, digester.Hash()), N: math.MaxInt64}
	statements, err := findStatements(counted, maxBuffered)
	if err != nil {
		return nil, nil, err
	}
	if _, err := io.Copy(io.Discard, counted); err != nil {
		return nil, nil, err
	}
	content := &api.AttestedContent{
		MediaType: mediaType,
		Digest:    digester.Digest().String(),
		Size:      math.MaxInt64 - counted.N,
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

// findStatements returns the in-toto statements in file, which it streams if it has more than maxBuffered bytes.
func findStatements(file io.Reader, maxBuffered int) (statements []intoto.Statement, _ error) {
	start, err := io.ReadAll(io.LimitReader(file, int64(maxBuffered)+1))
	if err != nil {
		return nil, err
	}
	if filetype.Detect(start) == filetype.LFSPointer { // its digest is not that of the file
		return nil, filetype.Explain(start, api.ErrBadRequest)
	}
	if len(start) > maxBuffered {
		text := transform.NewReader(io.MultiReader(bytes.NewReader(start), file), unicode.BOMOverride(transform.Nop))
		statements, err = intoto.Scan(text, maxBuffered)
	} else {
		if text, err := typed.Saved(start); err == nil {
			start = text
		}
		statements, err = intoto.Parse(start)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return statements, nil
}
