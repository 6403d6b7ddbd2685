package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// respond writes err, or else res.
func respond(w http.ResponseWriter, res any, err error) {
	_, isEmpty := res.(api.None)
	switch {
	case err != nil:
		writeError(w, err)
	case isEmpty:
		resetWriteDeadline(w)
		w.WriteHeader(http.StatusNoContent)
	default:
		writeJSON(w, http.StatusOK, res)
	}
}

func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// readRequest decodes r's parameters and body into the struct that req points to.
func readRequest(r *http.Request, req any) error {
	body, err := api.DecodeParams(r, req)
	if err != nil || body == nil {
		return err
	}
	return readJSON(r, body)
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
