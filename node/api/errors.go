package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// Sentinels of the exchange, named again for those who know only the API.
var (
	ErrNotFound = errdefs.ErrNotFound
	ErrTimeout  = errdefs.ErrTimeout
	ErrNotYours = errdefs.ErrNotYours
	// ErrSiteSecret: a site whose members could not know one another.
	ErrSiteSecret = errdefs.ErrSiteSecret
	// ErrNeedsOthers and the sentinels of proposals below: several people sign.
	ErrNeedsOthers  = errdefs.ErrNeedsOthers
	ErrNotGiven     = errdefs.ErrNotGiven
	ErrNotOpen      = errdefs.ErrNotOpen
	ErrUndecided    = errdefs.ErrUndecided
	ErrBadRequest   = errdefs.ErrBadRequest
	ErrUnknownHash  = errdefs.ErrUnknownHash
	ErrNoAlias      = errdefs.ErrNoAlias
	ErrAliasTaken   = errdefs.ErrAliasTaken
	ErrUnproven     = errdefs.ErrUnproven
	ErrChangedHands = errdefs.ErrChangedHands
	ErrNoEngine     = errdefs.ErrNoEngine
	// ErrEngineDenied: there is one, which the user may not use.
	ErrEngineDenied = errdefs.ErrEngineDenied
	// ErrNameTaken: there the name has another image. ErrNotLoaded: it did not take this
	// one. ErrElsewhere: layers that only their maker gives out are not here.
	ErrNameTaken = errdefs.ErrNameTaken
	ErrNotLoaded = errdefs.ErrNotLoaded
	ErrElsewhere = errdefs.ErrElsewhere
	ErrOffline   = errdefs.ErrOffline
	ErrRejected  = errdefs.ErrRejected
	ErrNoSpace   = errdefs.ErrNoSpace
	ErrPaused    = errdefs.ErrPaused
	ErrDamaged   = errdefs.ErrDamaged
	ErrKept      = errdefs.ErrKept
	ErrInUse     = errdefs.ErrInUse
	ErrBehind    = errdefs.ErrBehind
	ErrDiverged  = errdefs.ErrDiverged
	ErrCopied    = errdefs.ErrCopied
	ErrReplaced  = errdefs.ErrReplaced
	ErrRestored  = errdefs.ErrRestored
	ErrOwnFrozen = errdefs.ErrOwnFrozen
	// ErrUnwitnessed: nobody says how much of the log was signed already.
	ErrUnwitnessed = errdefs.ErrUnwitnessed
	ErrOverQuota   = errdefs.ErrOverQuota
	ErrNoPolicy    = errdefs.ErrNoPolicy
	// ErrUpstream and the two after it: the registry behind a name does not answer.
	ErrUpstream        = errdefs.ErrUpstream
	ErrUpstreamDenied  = errdefs.ErrUpstreamDenied
	ErrUpstreamLimited = errdefs.ErrUpstreamLimited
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
	ErrNotRunning = errdefs.ErrNotRunning
	// ErrManyFetches: the node is to fetch as much as it takes on.
	ErrManyFetches = errdefs.ErrManyFetches
	// ErrUnauthorized: the request carried no token, or a wrong one.
	ErrUnauthorized = errdefs.ErrUnauthorized
	// ErrRefused: a guard turned the request away (Host or Origin).
	ErrRefused = errdefs.ErrRefused
	// ErrNotYourNode: this caller may use the node, and not stop it.
	ErrNotYourNode = errdefs.ErrNotYourNode
	// ErrKeysAsked: this caller gets no backup, which has the node's keys.
	ErrKeysAsked = errdefs.ErrKeysAsked
	// ErrTooLarge: the body was over 1 MiB.
	ErrTooLarge = errdefs.ErrTooLarge
	// ErrBroken: the node went away in the middle of its answer.
	ErrBroken = errdefs.ErrBroken
)

const codeInternal = "internal"

// Advice is what a command makes of an error: its exit code, and the next step where
// there is one to tell. ok: the error is a known one.
func Advice(err error) (exit int, hint string, ok bool) {
	p, ok := errdefs.Lookup(err)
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
	for _, p := range errdefs.Problems() {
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
	if p, ok := errdefs.Lookup(err); ok && p.Code != "" {
		e.Code, status = p.Code, p.Status
		if general, _ := errdefs.Lookup(p.Err); p.Hint != general.Hint {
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
