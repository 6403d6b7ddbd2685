package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// wireError maps an error to its code and HTTP status.
func wireError(err error) (*api.Error, int) {
	e := &api.Error{Code: api.CodeInternal, Message: err.Error()}
	status := http.StatusInternalServerError
	if p, ok := api.Lookup(err); ok && p.Code != "" {
		e.Code, status = p.Code, p.Status
		if general, _ := api.Lookup(p.Err); p.Hint != general.Hint {
			e.Hint = p.Hint
		}
	}
	if errors.Is(err, context.Canceled) {
		e.Message = api.ErrBroken.Error()
	}
	var rejected *api.RejectedError
	if errors.As(err, &rejected) {
		e.Ref, e.Verdict = rejected.Ref, &rejected.Verdict
	}
	return e, status
}

func writeError(w http.ResponseWriter, err error) {
	e, status := wireError(err)
	writeJSON(w, status, api.StreamLine{Error: e})
}

// writeJSON writes v as a JSON response. It ignores write errors, which mean that the client has disconnected.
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
