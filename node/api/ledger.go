package api

import (
	"context"
	"encoding/json"
	"errors"
)

// LogLag is the progress of an index that is catching up with the logs. Images that it lacks are found by name
// and link, but not by a search.
type LogLag struct {
	Done  uint64 `json:"done"` // entries indexed so far
	Total uint64 `json:"total"`
}

// ErrNoProof means that the input is not a proof, or is truncated.
var ErrNoProof = errors.New("this is not a complete proof")

// LimitStatus shows the quotas for other authors' logs, their usage, and the refusals since the node started.
type LimitStatus struct {
	Limits  map[string]float64 `json:"limits"`
	Authors int64              `json:"authors"` // number of stored logs, excluding this node's own
	Entries int64              `json:"entries"`
	Bytes   int64              `json:"bytes"`   // total size of the stored logs
	Largest int64              `json:"largest"` // bytes of the largest log
	GivenUp uint64             `json:"given_up"`
	Refused map[string]uint64  `json:"refused"` // number of refusals, by limit
	// Budget is the disk space for strangers' logs, in bytes. It is left out if there is no budget.
	Budget     int64 `json:"budget,omitempty"`
	BudgetUsed int64 `json:"budget_used,omitempty"` // estimated disk usage of strangers' logs, index included
	Partial    bool  `json:"partial,omitempty"`     // the node has left logs out for lack of space
}

// LogRequest asks for some entries of a log.
//
// See [Client.Log]. Set Author to an alias, "me" or an author ID. You get the latest entries, unless you set From.
// Limit bounds their number.
type LogRequest struct {
	Author string `json:"author" query:"author=AUTHOR"` // whose log to read: an alias, "me" or an author id
	// From is the index of the first entry; if nil, the last Limit entries.
	From *uint64 `json:"from,omitempty" query:"from=INDEX"`
	// Limit is the maximum number of entries to return; default 25, at most 100.
	Limit int `json:"limit,omitempty" query:"limit=25"`
}

// Log is an author's log, as far as this node has it.
//
// See [Client.Log].
type Log struct {
	Author  string     `json:"author"`
	Size    uint64     `json:"size"` // number of entries
	Root    string     `json:"root"` // root hash of the log's Merkle tree
	Frozen  string     `json:"frozen,omitempty"`
	Entries []LogEntry `json:"entries"` // the log entries that were requested
	// Behind is a warning if this comes from a copy of the author's log that is known to lack newer entries.
	Behind string `json:"behind,omitempty"`
}

// LogEntry is one entry of a log.
//
// See [Client.LogEntry].
type LogEntry struct {
	Author      string          `json:"author"`
	Index       uint64          `json:"index"`
	Type        string          `json:"type"`
	About       string          `json:"about"`                  // one-line summary
	SignedBy    []string        `json:"signed_by"`              // fingerprints of the keys that signed the entry
	Statement   json.RawMessage `json:"statement,omitempty"`    // the signed in-toto statement; omitted when entries are listed
	Dated       *Date           `json:"dated,omitempty"`        // the entry's earliest timestamp
	DatePending bool            `json:"date_pending,omitempty"` // whether this node has yet to request a timestamp for the entry
}

// Kinds of proof about an author's log, named after the fact that each establishes.
const (
	ProofLatest = "latest" // the release is the latest of its tag, and not revoked
	ProofEntry  = "entry"  // the entry is in its author's log
)

// LedgerProof lets somebody without a node check a release.
//
// See [Client.ProveRelease] and [Client.ProveSignatures].
type LedgerProof struct {
	Ref    string `json:"ref"`
	Author string `json:"author"`
	Entry  uint64 `json:"entry"`
	Kind   string `json:"kind"`
	Proof  string `json:"proof"`           // the encoded proof, in dockchain's JSON format or as a C2SP tlog-proof
	Dates  string `json:"dates,omitempty"` // timestamp lines; in a file they follow the proof
	// Manifests is one line for each manifest of the image. In a file these follow the dates.
	Manifests string `json:"manifests,omitempty"`
	// Behind is a warning if this comes from a copy of the author's log that is known to lack newer entries.
	Behind string `json:"behind,omitempty"`
}

// ExportedLog is the result of exporting a log.
//
// See [Client.ExportLog].
type ExportedLog struct {
	Author string `json:"author"`
	Dir    string `json:"dir"`
	Size   uint64 `json:"size"`
}

// Log reads entries of an author's log.
func (c *Client) Log(ctx context.Context, req LogRequest) (Log, error) {
	return call(ctx, c, RouteLog, req)
}

// LogEntry reads one entry of an author's log.
func (c *Client) LogEntry(ctx context.Context, author string, index uint64) (LogEntry, error) {
	return call(ctx, c, RouteLogEntry, LogEntryParams{author, index})
}

// ProveRelease returns a proof of a release that anyone can check without a node.
func (c *Client) ProveRelease(ctx context.Context, target string) (LedgerProof, error) {
	return call(ctx, c, RouteProve, ProveParams{Ref: target})
}

// ProveReleaseAs is ProveRelease with a choice of format: "dockchain" (the default) or "tlog" (a C2SP tlog-proof).
func (c *Client) ProveReleaseAs(ctx context.Context, target, format string) (LedgerProof, error) {
	return call(ctx, c, RouteProve, ProveParams{Ref: target, Format: format})
}

// ExportLog writes a log as tiles into a directory of the node's machine.
func (c *Client) ExportLog(ctx context.Context, author, dir string) (ExportedLog, error) {
	return stream(ctx, c, RouteExportLog, ExportRequestBody{author, dir}, nil)
}
