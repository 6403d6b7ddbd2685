package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) locateRoutes(mux *router) {
	if s.Locator == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/networks/locate", func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		req := api.LocateRequest{Target: q.Get("target"), Purpose: api.Purpose(q.Get("purpose")), Default: q.Get("default")}
		respond(w, r, func(ctx context.Context) (api.Location, error) { return s.Locator.Locate(ctx, req) })
	})
}

// routeStatements wraps next for requests that sign a log entry about an image or author, such as endorse and revoke.
// If such a request names no network, it is directed to the network that has that image or author.
func (s *server) routeStatements(next http.Handler) http.Handler {
	if s.Locator == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		routed, err := s.withSubjectNetwork(r)
		if err != nil {
			writeError(w, err)
			return
		}
		next.ServeHTTP(w, routed)
	})
}

func (s *server) withSubjectNetwork(r *http.Request) (*http.Request, error) {
	body, subject, purpose := statementBody(r.URL.Path)
	if body == nil || r.Method != http.MethodPost || r.Header.Get(api.NetworkHeader) != "" {
		return r, nil
	}
	if err := readJSON(r, body); err != nil {
		return nil, err
	}
	loc, err := s.Locator.Locate(r.Context(), api.LocateRequest{Target: *subject, Purpose: purpose})
	if err != nil {
		return nil, err
	}
	*subject = loc.Target
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false) // predicates are signed as they are
	if err := enc.Encode(body); err != nil {
		return nil, err
	}
	r = r.Clone(r.Context())
	r.Header.Set(api.NetworkHeader, loc.Network)
	r.Body, r.ContentLength = io.NopCloser(&buf), int64(buf.Len())
	return r, nil
}

// statementBody prepares for decoding a request to an API route that signs a log entry, such as /api/v1/endorse. body
// is a new request struct for path. subject points to its field that names the image or author concerned. The Purpose
// is ToRevoke or ToSign. For other routes, body is nil.
func statementBody(path string) (body any, subject *string, _ api.Purpose) {
	switch path {
	case "/api/v1/endorse":
		req := new(api.EndorseRequest)
		return req, &req.Target, api.ToSign
	case "/api/v1/attest":
		req := new(api.AttestRequest)
		return req, &req.Target, api.ToSign
	case "/api/v1/seal":
		req := new(api.SealRequest)
		return req, &req.Target, api.ToSign
	case "/api/v1/revoke":
		req := new(api.RevokeRequest)
		return req, &req.Target, api.ToRevoke
	case "/api/v1/vouch":
		req := new(api.VouchRequest)
		return req, &req.Author, api.ToSign
	case "/api/v1/judgement":
		req := new(api.JudgementRequest)
		return req, &req.Author, api.ToSign
	case "/api/v1/transfer":
		req := new(api.TransferRequest)
		return req, &req.To, api.ToSign
	}
	return nil, nil, ""
}
