package api

import (
	"encoding/json"
	"errors"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api/errdefs"
)

// Sentinel errors of the node, re-exported for API users.
var (
	ErrNotFound = errdefs.ErrNotFound
	ErrTimeout  = errdefs.ErrTimeout
	ErrNotYours = errdefs.ErrNotYours
	// ErrSiteSecret means that the nodes of a site, which share cached images, lack a usable secret for authenticating
	// each other.
	ErrSiteSecret = errdefs.ErrSiteSecret
	// ErrNeedsOthers means that a log entry cannot be appended until other holders of the author's keys have signed it
	// too.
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
	// ErrEngineDenied means that the user has no permission to use the Docker Engine.
	ErrEngineDenied = errdefs.ErrEngineDenied
	// ErrNameTaken means that the Docker Engine has a different image under the name. ErrNotLoaded means that the
	// Engine did not accept the image. ErrElsewhere means that non-distributable layers are missing.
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
	// ErrKeeperAbsent means that the author's keeper cannot be reached.
	ErrKeeperAbsent = errdefs.ErrKeeperAbsent
	// ErrUnwitnessed means that the node refuses to sign a log entry, because none of the required witnesses has
	// confirmed that the local copy of the author's log is up to date.
	ErrUnwitnessed = errdefs.ErrUnwitnessed
	ErrOverQuota   = errdefs.ErrOverQuota
	ErrNoPolicy    = errdefs.ErrNoPolicy
	// ErrUpstream, ErrUpstreamDenied and ErrUpstreamLimited mean that the upstream registry is unreachable, denies
	// access, or is rate limiting.
	ErrUpstream        = errdefs.ErrUpstream
	ErrUpstreamDenied  = errdefs.ErrUpstreamDenied
	ErrUpstreamLimited = errdefs.ErrUpstreamLimited
)

// Sentinel errors for entries that the ledger refuses to append or prove.
var (
	ErrRevoked     = ledger.ErrRevoked
	ErrRetired     = ledger.ErrRetired
	ErrFrozen      = ledger.ErrFrozen
	ErrTransferred = ledger.ErrTransferred
	ErrWrongState  = ledger.ErrWrongState
	ErrUnsigned    = ledger.ErrUnsigned
	ErrOutdated    = ledger.ErrConflict
	// ErrBadSignature means that the signing keys are not the author's current keys.
	ErrBadSignature = ledger.ErrBadSignature
	// ErrBadPolicy means that a witness policy is malformed.
	ErrBadPolicy = policy.ErrMalformed
)

// Sentinel errors about connecting to the API and about requests that it rejects.
var (
	// ErrNotRunning: nothing listens on the node's socket or address.
	ErrNotRunning = errdefs.ErrNotRunning
	// ErrManyFetches means that the node's queue of background fetches is full.
	ErrManyFetches = errdefs.ErrManyFetches
	// ErrUnauthorized: the request carried no token, or a wrong one.
	ErrUnauthorized = errdefs.ErrUnauthorized
	// ErrRefused means that the request failed an access check, such as of its Host or Origin.
	ErrRefused = errdefs.ErrRefused
	// ErrNotYourNode means that the caller may use the node but not stop it.
	ErrNotYourNode = errdefs.ErrNotYourNode
	// ErrKeysAsked means that the caller may not take a backup, because backups contain private keys.
	ErrKeysAsked = errdefs.ErrKeysAsked
	// ErrTooLarge means that the request body exceeded 1 MiB.
	ErrTooLarge = errdefs.ErrTooLarge
	// ErrBroken means that the connection to the node broke during a response.
	ErrBroken = errdefs.ErrBroken
)

// CodeInternal is the code of an error that has no code of its own.
const CodeInternal = "internal"

// Advice returns the exit code for err and a hint for the user, if there is one. ok reports whether err is a known
// error.
func Advice(err error) (exit int, hint string, ok bool) {
	p, ok := errdefs.Lookup(err)
	var wireErr *Error
	if errors.As(err, &wireErr) && wireErr.Hint != "" {
		p.Hint = wireErr.Hint
	}
	return p.Exit, p.Hint, ok
}

// CIKeyAdvice returns the hint for err from a node with [Status.UsesCIKey], or "" if that of [Advice] applies there too.
func CIKeyAdvice(err error) string { return errdefs.CIKeyHint(err) }

// Error is an error that came over the wire. It unwraps to the sentinel of its
// code; a rejection unwraps to a *RejectedError with the verdict.
type Error struct {
	Code    string          `json:"code"`
	Message string          `json:"message"`
	Hint    string          `json:"hint,omitempty"` // what to do next, if more specific than the code's default hint
	Ref     string          `json:"ref,omitempty"`
	Verdict *ledger.Verdict `json:"verdict,omitempty"`
}

func (e *Error) Error() string { return e.Message }

func (e *Error) Unwrap() error {
	if e.Hint == errdefs.NotCachedHint {
		return errdefs.ErrNotCached
	}
	if err := errdefs.NotMetWithHint(e.Hint); err != nil {
		return err
	}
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

// StreamLine is one line of a streaming response. Plain error responses use it too, with only Error set.
type StreamLine struct {
	Progress *Progress       `json:"progress,omitempty"`
	Result   json.RawMessage `json:"result,omitempty"`
	Error    *Error          `json:"error,omitempty"`
}
