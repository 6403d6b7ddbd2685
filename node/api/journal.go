package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Types for the journal, the tamper-evident log of events on the node's machine.
type (
	JournalEntry   = journal.Entry
	JournalPeriod  = journal.Period
	JournalProved  = journal.Proved
	JournalWitness = journal.ProvedWitness
	JournalFault   = journal.Fault
	JournalBefore  = journal.Predecessor
	JournalSeen    = authorlog.JournalSeen
	JournalLost    = journal.LostJournal
)

// Results of comparing a journal with a witness's record of it.
const (
	JournalSame      = authorlog.JournalSame
	JournalAhead     = authorlog.JournalAhead
	JournalDifferent = authorlog.JournalDifferent
	JournalUnseen    = authorlog.JournalUnseen
	JournalNoAnswer  = authorlog.JournalNoAnswer
)

// ErrBadJournalProof means that a journal proof is invalid.
var ErrBadJournalProof = journal.ErrBadProof

// MaxJournalProof is the maximum size in bytes of a proof that an entry is in a node's event journal.
const MaxJournalProof = journal.MaxProof

// CheckJournalProof verifies a proof from ProveJournal offline, and returns the proven entry.
func CheckJournalProof(b []byte) (JournalProved, error) { return journal.CheckProof(b) }

// JournalRequest selects a page of journal entries: the latest, those before Before, or those starting at From.
type JournalRequest struct {
	Image     string        // selects entries by image: a name with optional tag, a digest, or an ID
	Container string        // selects entries by container name or container ID prefix
	Since     time.Time     // earliest entry time to include; zero means no lower bound
	Until     time.Time     // latest entry time to include; zero means up to now
	Limit     int           // maximum number of entries to return; default 100, at most 1,000
	Before    uint64        // only entries before this index; 0: no limit
	From      *uint64       // index of the first entry; nil: the latest entries
	Wait      time.Duration // how long to wait if no entry follows From or Ends yet; at most a minute

	// Ends resumes reading the journals of several machines where an earlier AllJournals call stopped. Set it to the
	// Next field of that call's response. If it is nil, the latest entries are returned.
	Ends map[string]uint64
}

// JournalPage is a page of journal entries, oldest first.
type JournalPage struct {
	Entries []JournalEntry `json:"entries"`
	Next    uint64         `json:"next"` // the "from" of the next request, to continue after these entries
	// Journal is the number that identifies this journal, or 0 if it is empty. A node that is restored from a backup
	// starts a new journal with a different number.
	Journal uint64 `json:"journal,string"`
	Refused string `json:"refused,omitempty"` // why this node keeps no journal; empty: it keeps one
	// Period is set if the request has "since" or "until", and neither "before" nor "from".
	Period *JournalPeriod `json:"period,omitempty"`
}

// JournalProof is the inclusion proof of one journal entry.
type JournalProof struct {
	Entry uint64 `json:"entry"`
	Proof string `json:"proof"`
}

// JournalCheck says whether the journal is unchanged, and matches what witnesses saw.
type JournalCheck struct {
	Journal    uint64         `json:"journal,string"`
	Entries    uint64         `json:"entries"`
	Cosigned   uint64         `json:"cosigned"`   // number of entries that witnesses cosigned
	CosignedBy int            `json:"by"`         // number of witnesses that cosigned
	Faults     []JournalFault `json:"faults"`     // faults in the journal itself
	Witnesses  []JournalSeen  `json:"witnesses"`  // the answer of each witness
	Configured bool           `json:"configured"` // whether any witnesses are configured
	Before     *JournalBefore `json:"before,omitempty"`
	Lost       []JournalLost  `json:"lost,omitempty"`  // journals that witnesses saw and that are missing here
	Dates      *JournalDates  `json:"dates,omitempty"` // times that timestamp services attest for the journal
	Refused    string         `json:"refused,omitempty"`
}

func (r JournalRequest) query() url.Values {
	q := url.Values{}
	set := func(name, value string, there bool) {
		if there {
			q.Set(name, value)
		}
	}
	set("image", r.Image, r.Image != "")
	set("container", r.Container, r.Container != "")
	set("since", r.Since.Format(time.RFC3339Nano), !r.Since.IsZero())
	set("until", r.Until.Format(time.RFC3339Nano), !r.Until.IsZero())
	set("limit", strconv.Itoa(r.Limit), r.Limit != 0)
	set("before", strconv.FormatUint(r.Before, 10), r.Before != 0)
	set("wait", r.Wait.String(), r.Wait != 0)
	if r.From != nil {
		set("from", strconv.FormatUint(*r.From, 10), true)
	}
	return q
}

// JournalEntries returns a page of the node's journal.
func (c *Client) JournalEntries(ctx context.Context, req JournalRequest) (JournalPage, error) {
	var res JournalPage
	err := c.call(ctx, http.MethodGet, "journal?"+req.query().Encode(), nil, &res)
	return res, err
}

// ProveJournal returns an inclusion proof for a journal entry. The proof can be checked without a node, and reveals no
// other entry.
func (c *Client) ProveJournal(ctx context.Context, entry uint64) (JournalProof, error) {
	var res JournalProof
	err := c.call(ctx, http.MethodGet, "journal/proof?"+url.Values{"entry": {strconv.FormatUint(entry, 10)}}.Encode(), nil, &res)
	return res, err
}

// VerifyJournal checks the whole journal, and compares it with the witnesses' records.
func (c *Client) VerifyJournal(ctx context.Context) (JournalCheck, error) {
	var res JournalCheck
	err := c.call(ctx, http.MethodGet, "journal/verify", nil, &res)
	return res, err
}
