package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/audit/sealing"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// ReaderKeyRequest asks [Client.ReaderKey] to announce the key with which you read sealed (encrypted) documents. Most
// callers pass the zero value. Set Replace if the file of your announced key is lost.
//
// See [sealing.ReaderKeyRequest] for its fields.
type ReaderKeyRequest = sealing.ReaderKeyRequest

// SealRequest asks [Client.Seal] to attach a statement to an image that only some people can read. Put the statement
// into the embedded [AttestRequest], and set For to the readers.
//
// See [sealing.SealRequest] for its fields.
type SealRequest = sealing.SealRequest

// OpenRequest asks [Client.Open] to decrypt a sealed document, or for the keys to days of a journal. Most callers set
// Author, and Entry to the document's index in that author's log.
//
// See [sealing.OpenRequest] for its fields.
type OpenRequest = sealing.OpenRequest

// Opened is the result of [Client.Open]: a decrypted document, its encrypted file, or the keys to days of a journal.
//
// See [sealing.Opened] for its fields.
type Opened = sealing.Opened

// DiscloseRequest asks [Client.Disclose] to let more people read a sealed (encrypted) document, or days of a journal. A
// disclosure cannot be taken back. Set Author, To (the new readers), and either Entry for a document or Since for a
// journal.
//
// See [sealing.DiscloseRequest] for its fields.
type DiscloseRequest = sealing.DiscloseRequest

// Disclosed is the result of [Client.Disclose]: who gets the key, and the log entries that give it to them.
//
// See [sealing.Disclosed] for its fields.
type Disclosed = sealing.Disclosed

// StretchRequest asks [Client.ProveStretch] for a proof of all journal entries in a time range. Set Since, and Until if
// the range ends before now. Set Host for another machine's journal.
//
// See [journalcopies.StretchRequest] for its fields.
type StretchRequest = journalcopies.StretchRequest

// Stretch is the result of [Client.ProveStretch]: a proof of all journal entries in a time range, and the periods that
// are missing or encrypted.
//
// See [journalcopies.Stretch] for its fields.
type Stretch = journalcopies.Stretch

// Types for sealed (encrypted) documents and journals.
type (
	Sealed        = authorlog.Sealed
	Trustees      = sealing.Trustees
	ProvedStretch = journal.ProvedStretch
	JournalKeys   = journal.Keys
)

// Errors for sealed data that cannot be decrypted.
var (
	ErrSealed      = errdefs.ErrSealed
	ErrNoReaderKey = errdefs.ErrNoReaderKey
)

// MaxStretch is the maximum size in bytes of a proof of a stretch: a range of consecutive entries in a node's event
// journal.
const MaxStretch = journal.MaxStretch

// IsStretch reports whether b is a proof of a range of journal entries, rather than of one entry.
func IsStretch(b []byte) bool { return journal.IsStretch(b) }

// CheckStretch verifies a journal range proof from ProveStretch offline. Given keys from Open, it also decrypts sealed
// entries.
func CheckStretch(b []byte, keys JournalKeys) ([]ProvedStretch, error) {
	return journal.CheckStretch(b, keys)
}

// ReaderKey generates an encryption key pair for the node's author and publishes the public key, so that others can
// encrypt documents for this author.
func (c *Client) ReaderKey(ctx context.Context, req ReaderKeyRequest) (res Said, err error) {
	err = c.call(ctx, http.MethodPost, "author/reader-key", req, &res)
	return res, err
}

// Seal attaches a statement to an image, encrypted for chosen readers.
func (c *Client) Seal(ctx context.Context, req SealRequest) (res Said, err error) {
	err = c.call(ctx, http.MethodPost, "seal", req, &res)
	return res, err
}

// Open decrypts a sealed document.
func (c *Client) Open(ctx context.Context, req OpenRequest) (res Opened, err error) {
	err = c.call(ctx, http.MethodPost, "open", req, &res)
	return res, err
}

// Disclose gives more people the means to decrypt an encrypted document, or selected days of an encrypted journal.
func (c *Client) Disclose(ctx context.Context, req DiscloseRequest) (res Disclosed, err error) {
	err = c.call(ctx, http.MethodPost, "disclose", req, &res)
	return res, err
}

// ProveStretch returns a proof of all journal entries in a time range, which can be checked without a node.
func (c *Client) ProveStretch(ctx context.Context, req StretchRequest) (res Stretch, err error) {
	q := JournalRequest{Since: req.Since, Until: req.Until}.query()
	q.Set("host", req.Host)
	err = c.call(ctx, http.MethodGet, "journal/stretch?"+q.Encode(), nil, &res)
	return res, err
}
