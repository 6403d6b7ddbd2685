package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/internal/problem"
)

// Sentinels of the exchange, named again for those who know only the API.
var (
	ErrNotFound = problem.ErrNotFound
	ErrTimeout  = problem.ErrTimeout
	ErrNotYours = problem.ErrNotYours
	// ErrSiteSecret: a site whose members could not know one another.
	ErrSiteSecret = problem.ErrSiteSecret
	// ErrNeedsOthers and the sentinels of proposals below: several people sign.
	ErrNeedsOthers  = problem.ErrNeedsOthers
	ErrNotGiven     = problem.ErrNotGiven
	ErrNotOpen      = problem.ErrNotOpen
	ErrUndecided    = problem.ErrUndecided
	ErrBadRequest   = problem.ErrBadRequest
	ErrUnknownHash  = problem.ErrUnknownHash
	ErrNoAlias      = problem.ErrNoAlias
	ErrAliasTaken   = problem.ErrAliasTaken
	ErrUnproven     = problem.ErrUnproven
	ErrChangedHands = problem.ErrChangedHands
	ErrNoEngine     = problem.ErrNoEngine
	// ErrEngineDenied: there is one, which the user may not use.
	ErrEngineDenied = problem.ErrEngineDenied
	// ErrNameTaken: there the name has another image. ErrNotLoaded: it did not take this
	// one. ErrElsewhere: layers that only their maker gives out are not here.
	ErrNameTaken = problem.ErrNameTaken
	ErrNotLoaded = problem.ErrNotLoaded
	ErrElsewhere = problem.ErrElsewhere
	ErrOffline   = problem.ErrOffline
	ErrRejected  = problem.ErrRejected
	ErrNoSpace   = problem.ErrNoSpace
	ErrPaused    = problem.ErrPaused
	ErrDamaged   = problem.ErrDamaged
	ErrKept      = problem.ErrKept
	ErrInUse     = problem.ErrInUse
	ErrBehind    = problem.ErrBehind
	ErrDiverged  = problem.ErrDiverged
	ErrCopied    = problem.ErrCopied
	ErrReplaced  = problem.ErrReplaced
	ErrRestored  = problem.ErrRestored
	ErrOwnFrozen = problem.ErrOwnFrozen
	// ErrUnwitnessed: nobody says how much of the log was signed already.
	ErrUnwitnessed = problem.ErrUnwitnessed
	ErrOverQuota   = problem.ErrOverQuota
	ErrNoPolicy    = problem.ErrNoPolicy
	// ErrUpstream and the two after it: the registry behind a name does not answer.
	ErrUpstream        = problem.ErrUpstream
	ErrUpstreamDenied  = problem.ErrUpstreamDenied
	ErrUpstreamLimited = problem.ErrUpstreamLimited
)

// Sentinels of the ledger, for what it refuses to say or to prove.
var (
	ErrRevoked     = ledger.ErrRevoked
	ErrRetired     = ledger.ErrRetired
	ErrFrozen      = ledger.ErrFrozen
	ErrTransferred = ledger.ErrTransferred
	ErrWrongState  = ledger.ErrWrongState
	ErrUnsigned    = ledger.ErrUnsigned
	ErrOutdated    = ledger.ErrConflict
	// ErrBadSignature: the keys here are not those that speak for the author.
	ErrBadSignature = ledger.ErrBadSignature
	// ErrBadPolicy: a policy of witnesses that cannot be read.
	ErrBadPolicy = policy.ErrMalformed
)

// Sentinels of the API itself.
var (
	// ErrNotRunning: nothing listens on the node's socket or address.
	ErrNotRunning = problem.ErrNotRunning
	// ErrManyFetches: the node is to fetch as much as it takes on.
	ErrManyFetches = problem.ErrManyFetches
	// ErrUnauthorized: the request carried no token, or a wrong one.
	ErrUnauthorized = problem.ErrUnauthorized
	// ErrRefused: a guard turned the request away (Host or Origin).
	ErrRefused = problem.ErrRefused
	// ErrNotYourNode: this caller may use the node, and not stop it.
	ErrNotYourNode = problem.ErrNotYourNode
	// ErrKeysAsked: this caller gets no backup, which has the node's keys.
	ErrKeysAsked = problem.ErrKeysAsked
	// ErrTooLarge: the body was over 1 MiB.
	ErrTooLarge = problem.ErrTooLarge
	// ErrBroken: the node went away in the middle of its answer.
	ErrBroken = problem.ErrBroken
)

const codeInternal = "internal"

// Advice is what a command makes of an error: its exit code, and the next step where
// there is one to tell. ok: the error is a known one.
func Advice(err error) (exit int, hint string, ok bool) {
	p, ok := problem.Lookup(err)
	var told *Error
	if errors.As(err, &told) && told.Hint != "" {
		p.Hint = told.Hint
	}
	return p.Exit, p.Hint, ok
}

// Error is an error that came over the wire. It unwraps to the sentinel of its
// code; a rejection unwraps to a *RejectedError with the verdict.
type Error struct {
	Code    string          `json:"code"`
	Message string          `json:"message"`
	Hint    string          `json:"hint,omitempty"` // the next step, where the code alone does not tell it
	Ref     string          `json:"ref,omitempty"`
	Verdict *ledger.Verdict `json:"verdict,omitempty"`
}

func (e *Error) Error() string { return e.Message }

func (e *Error) Unwrap() error {
	for _, p := range problem.Problems() {
		if p.Code != e.Code || e.Code == "" {
			continue
		}
		if p.Err == ErrRejected && e.Verdict != nil {
			return &RejectedError{Ref: e.Ref, Verdict: *e.Verdict}
		}
		return p.Err
	}
	return nil
}

// wireError maps an error to its code and HTTP status.
func wireError(err error) (*Error, int) {
	e := &Error{Code: codeInternal, Message: err.Error()}
	status := http.StatusInternalServerError
	if p, ok := problem.Lookup(err); ok && p.Code != "" {
		e.Code, status = p.Code, p.Status
		if general, _ := problem.Lookup(p.Err); p.Hint != general.Hint {
			e.Hint = p.Hint
		}
	}
	if errors.Is(err, context.Canceled) {
		e.Message = ErrBroken.Error()
	}
	var rejected *RejectedError
	if errors.As(err, &rejected) {
		e.Ref, e.Verdict = rejected.Ref, &rejected.Verdict
	}
	return e, status
}

// streamLine is one line of a stream; an error answer is a line with only Error.
type streamLine struct {
	Progress *Progress       `json:"progress,omitempty"`
	Result   json.RawMessage `json:"result,omitempty"`
	Error    *Error          `json:"error,omitempty"`
}

func writeError(w http.ResponseWriter, err error) {
	e, status := wireError(err)
	writeJSON(w, status, streamLine{Error: e})
}

// writeJSON answers one document. A reader that went away is not our error.
func writeJSON(w http.ResponseWriter, status int, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		status = http.StatusInternalServerError
		b = []byte(`{"error":{"code":"internal","message":"encoding the answer"}}`)
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	resetWriteDeadline(w)
	w.WriteHeader(status)
	_, _ = w.Write(append(b, '\n'))
}
