package api

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/private/multinet"
)

// LocateRequest asks [Client.Locate] which of the node's networks an image, author or discussion thread belongs to.
// Most callers set only Target.
//
// See [multinet.LocateRequest] for its fields.
type LocateRequest = multinet.LocateRequest

// Location is the result of [Client.Locate]: the network that the target belongs to, and what the target is called
// there.
//
// See [multinet.Location] for its fields.
type Location = multinet.Location

// Purpose says what the caller of [Client.Locate] will do with the target.
type Purpose = multinet.Purpose

// Values of LocateRequest.Purpose, which says what the caller will do with the image or ID that it looks up.
const (
	ToRead   = multinet.ToRead
	ToSign   = multinet.ToSign
	ToRevoke = multinet.ToRevoke
	ToRemove = multinet.ToRemove
	ToTalk   = multinet.ToTalk
)

// A Locator finds which of the node's networks knows a given image digest or author ID. [Client] implements it.
type Locator interface {
	Locate(context.Context, LocateRequest) (Location, error)
}

func (s *server) locateRoutes(mux *router) {
	if s.Locator == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/networks/locate", func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		req := LocateRequest{Target: q.Get("target"), Purpose: Purpose(q.Get("purpose")), Default: q.Get("default")}
		respond(w, r, func(ctx context.Context) (Location, error) { return s.Locator.Locate(ctx, req) })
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
	if body == nil || r.Method != http.MethodPost || r.Header.Get(NetworkHeader) != "" {
		return r, nil
	}
	if err := readJSON(r, body); err != nil {
		return nil, err
	}
	loc, err := s.Locator.Locate(r.Context(), LocateRequest{Target: *subject, Purpose: purpose})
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
	r.Header.Set(NetworkHeader, loc.Network)
	r.Body, r.ContentLength = io.NopCloser(&buf), int64(buf.Len())
	return r, nil
}

// statementBody prepares for decoding a request to an API route that signs a log entry, such as /api/v1/endorse. body
// is a new request struct for path. subject points to its field that names the image or author concerned. The Purpose
// is ToRevoke or ToSign. For other routes, body is nil.
func statementBody(path string) (body any, subject *string, _ Purpose) {
	switch path {
	case "/api/v1/endorse":
		req := new(EndorseRequest)
		return req, &req.Target, ToSign
	case "/api/v1/attest":
		req := new(AttestRequest)
		return req, &req.Target, ToSign
	case "/api/v1/seal":
		req := new(SealRequest)
		return req, &req.Target, ToSign
	case "/api/v1/revoke":
		req := new(RevokeRequest)
		return req, &req.Target, ToRevoke
	case "/api/v1/vouch":
		req := new(VouchRequest)
		return req, &req.Author, ToSign
	case "/api/v1/judgement":
		req := new(JudgementRequest)
		return req, &req.Author, ToSign
	case "/api/v1/transfer":
		req := new(TransferRequest)
		return req, &req.To, ToSign
	}
	return nil, nil, ""
}

// Locate finds which of the networks that the node has joined contains req.Target, an image digest or an ID.
func (c *Client) Locate(ctx context.Context, req LocateRequest) (Location, error) {
	q := url.Values{"target": {req.Target}, "purpose": {string(req.Purpose)}, "default": {req.Default}}
	var res Location
	err := c.call(ctx, http.MethodGet, "networks/locate?"+q.Encode(), nil, &res)
	return res, err
}
