package api

import (
	"encoding/json"
	"errors"

	"github.com/dockchains/dockchain/ledger"
)

// CodeInternal is the code of an error that has no code of its own.
const CodeInternal = "internal"

// Advice returns the exit code for err and a hint for the user, if there is one. ok reports whether err is a known
// error.
func Advice(err error) (exit int, hint string, ok bool) {
	p, ok := Lookup(err)
	var wireErr *Error
	if errors.As(err, &wireErr) && wireErr.Hint != "" {
		p.Hint = wireErr.Hint
	}
	return p.Exit, p.Hint, ok
}

// Error is a failure as a node reports it.
//
// It unwraps to the sentinel of its code, and a rejection to a RejectedError with the verdict.
type Error struct {
	Code    string          `json:"code"`
	Message string          `json:"message"`
	Hint    string          `json:"hint,omitempty"` // what to do next, if more specific than the code's default hint
	Ref     string          `json:"ref,omitempty"`
	Verdict *ledger.Verdict `json:"verdict,omitempty"`
}

func (e *Error) Error() string { return e.Message }

func (e *Error) Unwrap() error {
	if e.Hint == NotCachedHint {
		return ErrNotCached
	}
	if err := NotMetWithHint(e.Hint); err != nil {
		return err
	}
	for _, p := range Problems() {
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
