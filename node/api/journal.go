package api

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/reputation/runs"
)

// JournalLost is a journal of this author that is missing here, and that this node only knows of
// because witnesses cosigned it.
type JournalLost struct {
	Journal  uint64    `json:"journal,string"`   // random ID of the missing journal
	Cosigned uint64    `json:"cosigned"`         // number of entries that witnesses had cosigned
	Last     time.Time `json:"last"`             // time of the last cosignature
	Noticed  time.Time `json:"noticed,omitzero"` // when the node recorded the loss; omitted if it has not yet
}

// JournalPeriod holds what the events within a time range do not show.
type JournalPeriod struct {
	// Running has an earlier entry for each container that was already running when the range began, with the name
	// that it had then.
	Running []JournalEntry `json:"running,omitempty"`
	// Possible has an entry for each container that may have run in the range, but whose start or end is unknown.
	Possible []JournalEntry `json:"possible,omitempty"`
	Gaps     []JournalEntry `json:"gaps,omitempty"`  // the gaps that overlap the range, also those that end after it
	Lacks    []string       `json:"lacks,omitempty"` // what else may be missing, in words
}

// JournalBefore describes an earlier journal of this node, which a new one replaced.
type JournalBefore struct {
	Journal  uint64 `json:"journal,string"` // random ID of the earlier journal
	Cosigned uint64 `json:"cosigned"`       // number of its entries that witnesses had cosigned
	// Restored is true if the journal is gone because the node was restored from a backup, which contains no journal.
	// Otherwise the journal disappeared.
	Restored bool      `json:"restored"`
	Time     time.Time `json:"time"` // when the node noticed that the journal was gone
}

// ErrBadJournalProof means that a journal proof is malformed or was tampered with.
var ErrBadJournalProof = errors.New("not a proof of a journal entry")

// JournalProved is a journal entry whose inclusion in an author's journal has been verified.
type JournalProved struct {
	JournalEntry

	Author  ledger.AuthorID `json:"author"`
	Journal uint64          `json:"journal"` // random ID of the journal that has the entry
	Size    uint64          `json:"size"`    // number of entries under the signed checkpoint
	// Witnesses lists the keys that cosigned the checkpoint. The proof does not show who owns them.
	Witnesses []JournalWitness `json:"witnesses"`
}

// JournalWitness is the key and time of a verified cosignature.
type JournalWitness struct {
	Key  string    `json:"key"` // C2SP verifier key
	Time time.Time `json:"time"`
}

// JournalEntry is an event with its sequence number in the journal.
type JournalEntry struct {
	Number uint64 `json:"number"`
	runs.Event
}

// JournalFault is a range of changed or missing journal entries. It includes From and excludes To.
type JournalFault struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	What string `json:"what"` // "changed" or "missing"
}

func (f JournalFault) String() string {
	if f.To == f.From+1 {
		return fmt.Sprintf("entry %d is %s", f.From, f.What)
	}
	return fmt.Sprintf("entries %d to %d are %s", f.From, f.To-1, f.What)
}

// JournalSeen is the result of comparing this node's audit journal with what one witness has cosigned.
type JournalSeen struct {
	Witness string `json:"witness"` // the witness's name in the policy
	// State is "same", "ahead" (it cosigned more entries than there are here), "different", "unseen"
	// or "no answer".
	State string `json:"state"`
	Size  uint64 `json:"size"` // number of entries that the witness cosigned
	Why   string `json:"why,omitempty"`
}

// Values of JournalSeen.State.
const (
	JournalSame      = "same"      // the audit journal entries that the witness cosigned match the local ones
	JournalAhead     = "ahead"     // the witness cosigned audit journal entries that this node lacks
	JournalDifferent = "different" // the witness cosigned other audit journal entries than the local ones
	JournalUnseen    = "unseen"    // the witness does not know the journal
	JournalNoAnswer  = "no answer"
)

// IsBad reports whether the local journal lacks entries that the witness has cosigned, or has different ones.
func (s JournalSeen) IsBad() bool { return s.State == JournalAhead || s.State == JournalDifferent }

// JournalRequest selects a page of journal entries: the latest, those before Before, or those starting at From.
type JournalRequest struct {
	// Image selects entries by image: a name with optional tag, a digest, or an ID.
	Image     string    `query:"image=IMAGE"`
	Container string    `query:"container=CONTAINER"` // selects entries by container name or container ID prefix
	Since     time.Time `query:"since=TIME"`          // earliest entry time to include; zero means no lower bound
	Until     time.Time `query:"until=TIME"`          // latest entry time to include; zero means up to now
	// Limit is the maximum number of entries to return; default 100, at most 1,000.
	Limit  int     `query:"limit=100"`
	Before uint64  `query:"before=ENTRY"` // only entries before this index; 0: no limit
	From   *uint64 `query:"from=ENTRY"`   // index of the first entry; nil: the latest entries
	// Wait is how long to wait if no entry follows From or Ends yet; at most a minute.
	Wait time.Duration `query:"wait=20s"`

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

// JournalEntries returns a page of the node's journal.
func (c *Client) JournalEntries(ctx context.Context, req JournalRequest) (JournalPage, error) {
	return call(ctx, c, RouteJournal, req)
}

// ProveJournal returns an inclusion proof for a journal entry. The proof can be checked without a node, and reveals no
// other entry.
func (c *Client) ProveJournal(ctx context.Context, entry uint64) (JournalProof, error) {
	return call(ctx, c, RouteProveJournal, JournalProofParams{entry})
}

// VerifyJournal checks the whole journal, and compares it with the witnesses' records.
func (c *Client) VerifyJournal(ctx context.Context) (JournalCheck, error) {
	return call(ctx, c, RouteVerifyJournal, None{})
}
