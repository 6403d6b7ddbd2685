package api

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// ProvedPeriod is what a proof shows about its time range.
type ProvedPeriod struct {
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Complete means that the range consists of whole UTC days without gaps, and that the proof shows all of them.
	Complete bool `json:"complete"`
	JournalPeriod
}

// MaxStretch is the maximum size in bytes of a proof of a time range, enough for about 150,000 entries.
const MaxStretch = 60 << 20

// ProvedStretch is a verified range of consecutive entries in one journal.
type ProvedStretch struct {
	Author    ledger.AuthorID  `json:"author"`
	Journal   uint64           `json:"journal,string"` // random ID of the journal that has the entries
	First     uint64           `json:"first"`
	Last      uint64           `json:"last"`
	Period    ProvedPeriod     `json:"period"`
	Entries   []JournalEntry   `json:"entries"`            // the readable entries
	Withheld  int              `json:"withheld,omitempty"` // number of entries for which the proof has only a hash
	Sealed    int              `json:"sealed,omitempty"`   // number of entries that could not be decrypted
	Days      []LockedDay      `json:"days,omitempty"`     // days whose entries are encrypted in the proof
	Witnesses []JournalWitness `json:"witnesses"`
	// KeysReplacedBy is the index of the entry in the author's log that replaced the signing keys, or 0 if the proof
	// shows none. Anyone with the replaced keys could have signed the entries, even after that change.
	KeysReplacedBy uint64 `json:"keys_replaced_by,omitempty"`
}

// JournalDay identifies the key that encrypts one day's journal entries.
type JournalDay struct {
	Seal uint64 `json:"seal"` // index of the entry in the author's log that names who can recover the key
	Day  uint32 `json:"day"`  // days since 1970, in UTC
}

// LockedDay identifies the key that encrypts one day's journal entries, and holds the data needed to recover that key.
// Recovery takes the cooperation of the trustees, the key holders that the author has named.
type LockedDay struct {
	JournalDay
	Lock []byte `json:"lock"`
}

// Begins returns the start of the day in UTC.
func (d JournalDay) Begins() time.Time { return time.Unix(int64(d.Day)*86400, 0).UTC() }

// DiscloseRequest asks to let more people read a sealed document, or days of a journal. It cannot be taken back.
//
// See [Client.Disclose]. A disclosure cannot be taken back. Set Author, To (the new readers), and either Entry for a
// document or Since for a journal.
type DiscloseRequest struct {
	Author string `json:"author"`          // a name or an author id
	Entry  uint64 `json:"entry,omitempty"` // index of the sealed document in the author's log
	// Since begins a time range of the author's journal, instead of Entry. Every day (UTC) that the range
	// touches is disclosed.
	Since  time.Time `json:"since,omitzero"`
	Until  time.Time `json:"until,omitzero"`    // end of the journal time range to disclose; default: now
	To     []string  `json:"to"`                // who gets the key: names or author ids, or "all"
	DryRun bool      `json:"dry_run,omitempty"` // only report what would be disclosed
	Way
}

// Disclosed describes a disclosure or, in a dry run, what would be disclosed.
//
// See [Client.Disclose].
type Disclosed struct {
	To    []string  `json:"to,omitempty"`   // the people who get the key; empty means everybody
	Need  int       `json:"need,omitempty"` // key shares needed to decrypt, if you disclose as a trustee
	Since time.Time `json:"since,omitzero"` // for a journal, the range rounded to whole days
	Until time.Time `json:"until,omitzero"`
	// Entries are the new entries in your log. If a journal's trustees have changed over time, there is one entry for
	// each set of trustees that includes you.
	Entries []Said `json:"entries,omitempty"`
}

// SealRequest asks to attach a statement to an image that only some people can read.
//
// See [Client.Seal]. Put the statement into the embedded [AttestRequest], and set For to the readers.
type SealRequest struct {
	AttestRequest
	For []string `json:"for,omitempty"` // readers besides you, by name or author id
	Trustees
}

// UnescapeHTML reverses the escaping of <, > and & that encoding/json applies in API messages.
func UnescapeHTML(json string) string {
	return strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&").Replace(json)
}

// OpenRequest asks to read a sealed document, or for the keys to days of a journal.
//
// See [Client.Open]. Most callers set Author, and Entry to the document's index in that author's log.
type OpenRequest struct {
	Author string `json:"author"`          // a name or an author id
	Entry  uint64 `json:"entry,omitempty"` // index of the sealed document in the author's log
	// Sealed requests the encrypted file, which needs no key.
	Sealed bool `json:"sealed,omitempty"`
	// Days requests the decryption keys for these days of the author's journal, as a journal proof lists them. Set it
	// instead of entry.
	Days []LockedDay `json:"days,omitempty"`
}

// Opened is the result of an OpenRequest: a decrypted document, its encrypted file, or keys for journal days.
//
// See [Client.Open].
type Opened struct {
	Image         string          `json:"image,omitempty"` // digest of the image that the document is about
	Name          string          `json:"name,omitempty"`
	PredicateType string          `json:"predicate_type,omitempty"`
	Predicate     json.RawMessage `json:"predicate,omitempty"`
	File          []byte          `json:"file,omitempty"` // the encrypted age file, if requested
	Days          []OpenedDay     `json:"days,omitempty"` // in the order of the request
}

// Text returns the predicate as indented JSON.
func (o Opened) Text() (string, error) {
	var b bytes.Buffer
	err := json.Indent(&b, o.Predicate, "", "  ")
	return UnescapeHTML(b.String()), err
}

// OpenedDay holds the key for one journal day, or the reason why it is not available.
type OpenedDay struct {
	Key []byte `json:"key,omitempty"`
	Why string `json:"why,omitempty"`
}

// ReaderKeyRequest asks to announce the key with which you read sealed documents.
//
// See [Client.ReaderKey]. Most callers pass the zero value. Set Replace if the file of your announced key is lost.
type ReaderKeyRequest struct {
	// Replace creates a new key even if your log announces a key whose file is lost.
	Replace bool `json:"replace,omitempty"`
	Way
}

// Trustees names the people who each hold a key share. Any Need of them together can disclose the sealed data.
type Trustees struct {
	Trustees []string `json:"trustees,omitempty"` // names or author ids, at most seven
	Need     int      `json:"need,omitempty"`     // number of trustees needed; default: a majority
}

// Sealed is the public metadata of an encrypted document. People are listed by your names for them.
type Sealed struct {
	Since    time.Time        `json:"since"`           // creation time claimed by the author
	Dated    *Date            `json:"dated,omitempty"` // timestamp by a third party
	For      []string         `json:"for,omitempty"`
	Trustees []string         `json:"trustees,omitempty"`
	Need     int              `json:"need,omitempty"` // number of key-share holders (trustees) needed to disclose the document
	Opened   []DisclosedShare `json:"opened,omitempty"`
}

// DisclosedShare records who disclosed the key of a sealed document, and to whom.
type DisclosedShare struct {
	By     string   `json:"by"`
	Entry  uint64   `json:"entry"`          // index of the disclosure in the log of the author who made it
	To     []string `json:"to,omitempty"`   // who received the key; empty if it was disclosed to everyone
	IsPart bool     `json:"part,omitempty"` // whether only one share of the key was disclosed, not the whole key
}

// StretchRequest asks for a proof of all journal entries in a time range.
//
// See [Client.ProveStretch]. Set Since, and Until if the range ends before now. Set Host for another machine's journal.
type StretchRequest struct {
	Host  string    `query:"host=AUTHOR"` // a machine whose journal this node has a copy of; default: this machine
	Since time.Time `query:"since=TIME"`
	Until time.Time `query:"until=TIME"` // end of the time range; default: now
}

// Stretch is a proof of all journal entries in a time range.
//
// See [Client.ProveStretch].
type Stretch struct {
	Proof   string        `json:"proof"`
	Missing []JournalSpan `json:"missing,omitempty"` // periods for which this node has no journal data
	Sealed  []JournalSpan `json:"sealed,omitempty"`  // days that stay encrypted, except to readers who were given the keys
	Opened  []JournalSpan `json:"opened,omitempty"`  // sealed days that this node can read, which the proof has as plain text
}

// JournalSpan is a time range.
type JournalSpan struct {
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
}

func (s JournalSpan) String() string {
	const form = "2006-01-02 15:04"
	return s.Since.UTC().Format(form) + " to " + s.Until.UTC().Format(form) + " UTC"
}

// ReaderKey generates an encryption key pair for the node's author and publishes the public key, so that others can
// encrypt documents for this author.
func (c *Client) ReaderKey(ctx context.Context, req ReaderKeyRequest) (Said, error) {
	return call(ctx, c, RouteReaderKey, req)
}

// Seal attaches a statement to an image, encrypted for chosen readers.
func (c *Client) Seal(ctx context.Context, req SealRequest) (Said, error) {
	return call(ctx, c, RouteSeal, req)
}

// Open decrypts a sealed document.
func (c *Client) Open(ctx context.Context, req OpenRequest) (Opened, error) {
	return call(ctx, c, RouteOpen, req)
}

// Disclose gives more people the means to decrypt an encrypted document, or selected days of an encrypted journal.
func (c *Client) Disclose(ctx context.Context, req DiscloseRequest) (Disclosed, error) {
	return call(ctx, c, RouteDisclose, req)
}

// ProveStretch returns a proof of all journal entries in a time range, which can be checked without a node.
func (c *Client) ProveStretch(ctx context.Context, req StretchRequest) (Stretch, error) {
	return call(ctx, c, RouteProveStretch, req)
}
