package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Kinds of proof about an author's log: that an entry is in the log, or that a release is the latest of its tag.
const (
	ProofLatest = authorlog.ProofLatest
	ProofEntry  = authorlog.ProofEntry
)

// MaxProof is the maximum size in bytes of an encoded proof that a release is in its author's log.
const MaxProof = ledger.MaxLatest

// MaxProofFile is the maximum size in bytes of a file that holds a proof of a log entry. It leaves room for a file
// that was saved as UTF-16.
const MaxProofFile = authorlog.MaxProofFile

// ErrNoProof means that a file does not hold a proof of a log entry, or is truncated.
var ErrNoProof = authorlog.ErrNoProof

// Log reads entries of an author's log.
func (c *Client) Log(ctx context.Context, req LogRequest) (Log, error) {
	q := url.Values{"author": {req.Author}}
	if req.From != nil {
		q.Set("from", strconv.FormatUint(*req.From, 10))
	}
	if req.Limit != 0 {
		q.Set("limit", strconv.Itoa(req.Limit))
	}
	var res Log
	err := c.call(ctx, http.MethodGet, "ledger/log?"+q.Encode(), nil, &res)
	return res, err
}

// LogEntry reads one entry of an author's log.
func (c *Client) LogEntry(ctx context.Context, author string, index uint64) (LogEntry, error) {
	q := url.Values{"author": {author}, "index": {strconv.FormatUint(index, 10)}}
	var res LogEntry
	err := c.call(ctx, http.MethodGet, "ledger/entry?"+q.Encode(), nil, &res)
	return res, err
}

// ProveRelease returns a proof of a release that anyone can check without a node.
func (c *Client) ProveRelease(ctx context.Context, target string) (LedgerProof, error) {
	var res LedgerProof
	err := c.call(ctx, http.MethodGet, "ledger/prove?"+url.Values{"ref": {target}}.Encode(), nil, &res)
	return res, err
}

// ProveReleaseAs is ProveRelease with a choice of format: "dockchain" (the default) or "tlog" (a C2SP tlog-proof).
func (c *Client) ProveReleaseAs(ctx context.Context, target, format string) (LedgerProof, error) {
	var res LedgerProof
	err := c.call(ctx, http.MethodGet, "ledger/prove?"+url.Values{"ref": {target}, "format": {format}}.Encode(), nil, &res)
	return res, err
}

// ExportLog writes a log as tiles into a directory of the node's machine.
func (c *Client) ExportLog(ctx context.Context, author, dir string) (ExportedLog, error) {
	var res ExportedLog
	err := c.stream(ctx, "ledger/export", ExportRequestBody{author, dir}, nil, &res)
	return res, err
}
