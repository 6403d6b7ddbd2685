package api

import (
	"context"
	"fmt"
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

// Default and limits for journal requests.
const (
	defaultJournalPage = 100
	maxJournalPage     = 1000
	maxJournalWait     = time.Minute
)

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

// Journal reads, proves and verifies a node's journal. [Client] implements it.
type Journal interface {
	JournalEntries(context.Context, JournalRequest) (JournalPage, error)
	ProveJournal(ctx context.Context, entry uint64) (JournalProof, error)
	VerifyJournal(context.Context) (JournalCheck, error)
	// ProveStretch proves all entries in a time range.
	ProveStretch(context.Context, StretchRequest) (Stretch, error)
	// AllJournals returns the latest entries of this node's event journal and its replicas of other machines'
	// journals, in time order. If the request has a cursor in Ends, it resumes there. It ignores From and Before.
	AllJournals(context.Context, JournalRequest) (HostEntries, error)
}

func (s *server) journalRoutes(mux *router) {
	if s.Journal == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/journal", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (JournalPage, error) {
			req, err := journalRequest(r.URL.Query())
			if err != nil {
				return JournalPage{}, err
			}
			page, err := s.Journal.JournalEntries(ctx, req)
			page.Entries = orEmpty(page.Entries)
			return page, err
		})
	})
	mux.HandleFunc("GET /api/v1/journal/proof", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (JournalProof, error) {
			n, err := indexOf(r.URL.Query(), "entry")
			if err != nil {
				return JournalProof{}, err
			}
			return s.Journal.ProveJournal(ctx, n)
		})
	})
	mux.HandleFunc("GET /api/v1/journal/verify", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (JournalCheck, error) {
			c, err := s.Journal.VerifyJournal(ctx)
			c.Faults, c.Witnesses = orEmpty(c.Faults), orEmpty(c.Witnesses)
			return c, err
		})
	})
}

func journalRequest(q url.Values) (req JournalRequest, err error) {
	req.Image, req.Container = q.Get("image"), q.Get("container")
	for name, at := range map[string]*time.Time{"since": &req.Since, "until": &req.Until} {
		if text := q.Get(name); text != "" {
			if *at, err = time.Parse(time.RFC3339Nano, text); err != nil {
				return req, fmt.Errorf("%w: %s must be a time such as 2026-12-21T14:00:00Z: %q", ErrBadRequest, name, text)
			}
		}
	}
	if q.Has("before") {
		if req.Before, err = indexOf(q, "before"); err != nil {
			return req, err
		}
	}
	if q.Has("from") {
		from, err := indexOf(q, "from")
		if err != nil {
			return req, err
		}
		req.From = &from
	}
	if text := q.Get("wait"); text != "" {
		if req.Wait, err = time.ParseDuration(text); err != nil || req.Wait < 0 {
			return req, fmt.Errorf("%w: wait must be a time such as 30s: %q", ErrBadRequest, text)
		}
	}
	if req.Limit, err = limitOf(q); err != nil {
		return req, err
	}
	if req.Limit == 0 {
		req.Limit = defaultJournalPage
	}
	req.Limit, req.Wait = min(req.Limit, maxJournalPage), min(req.Wait, maxJournalWait)
	return req, nil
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

var _ Journal = (*Client)(nil)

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
