package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// respond writes the result or error of get as JSON.
func respond[T any](w http.ResponseWriter, r *http.Request, get func(context.Context) (T, error)) {
	v, err := get(r.Context())
	if err != nil {
		writeError(w, err)
		return
	}
	writeJSON(w, http.StatusOK, v)
}

// handleJSON decodes the request body, calls do, and writes the result or error as JSON.
func handleJSON[Req, Res any](w http.ResponseWriter, r *http.Request, do func(context.Context, Req) (Res, error)) {
	respond(w, r, func(ctx context.Context) (res Res, err error) {
		var req Req
		if err := readJSON(r, &req); err != nil {
			return res, err
		}
		return do(ctx, req)
	})
}

// respondEmpty writes err, or 204 No Content if err is nil.
func respondEmpty(w http.ResponseWriter, err error) {
	if err != nil {
		writeError(w, err)
		return
	}
	resetWriteDeadline(w)
	w.WriteHeader(http.StatusNoContent)
}

func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// readJSON reads a strict body: one object, known fields, nothing after it.
func readJSON(r *http.Request, into any) error {
	if t, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || t != "application/json" {
		return fmt.Errorf("%w: the body must be application/json", api.ErrBadRequest)
	}
	d := json.NewDecoder(http.MaxBytesReader(nil, r.Body, api.MaxBody))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return badBody(err)
	}
	switch _, err := d.Token(); {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		return badBody(err)
	}
	return fmt.Errorf("%w: data after the body's object", api.ErrBadRequest)
}

func badBody(err error) error {
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		return fmt.Errorf("reading the body: %w: over %d bytes", api.ErrTooLarge, tooLarge.Limit)
	}
	return fmt.Errorf("%w: reading the body: %w", api.ErrBadRequest, err)
}
