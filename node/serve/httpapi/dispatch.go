package httpapi

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// Dispatch returns a handler that passes each request to the network named in its NetworkHeader. further returns that
// network's handler, or nil, nil for the primary network. Requests without the header, and those that concern the whole
// process, go to primary.
//
// A request that signs a log entry about an image or author, such as endorse and revoke, and names no network, goes to
// the network in which locator finds that image or author.
func Dispatch(primary http.Handler, further func(string) (http.Handler, error), locator api.Locator) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r, err := withSubjectNetwork(r, locator)
		if err != nil {
			writeError(w, err)
			return
		}
		route, isAPI := strings.CutPrefix(r.URL.Path, "/api/v1/")
		route, _, _ = strings.Cut(route, "/")
		name := api.NormalizeNetworkName(r.Header.Get(api.NetworkHeader))
		if name == "" || !isAPI || route == "networks" || route == "page" || route == "stop" {
			primary.ServeHTTP(w, r)
			return
		}
		switch h, err := further(name); {
		case err != nil:
			writeError(w, err)
		case h == nil:
			primary.ServeHTTP(w, r)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

func withSubjectNetwork(r *http.Request, locator api.Locator) (*http.Request, error) {
	body, subject, purpose := statementBody(r.Method + " " + r.URL.Path)
	if body == nil || r.Header.Get(api.NetworkHeader) != "" {
		return r, nil
	}
	if err := readJSON(r, body); err != nil {
		return nil, err
	}
	loc, err := locator.Locate(r.Context(), api.LocateRequest{Target: *subject, Purpose: purpose})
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
// is a new request struct for pattern. subject points to its field that names the image or author concerned. The
// Purpose is ToRevoke or ToSign. For other routes, body is nil.
func statementBody(pattern string) (body any, subject *string, _ api.Purpose) {
	switch pattern {
	case api.RouteEndorse.Pattern:
		req := new(api.EndorseRequest)
		return req, &req.Target, api.ToSign
	case api.RouteAttest.Pattern:
		req := new(api.AttestRequest)
		return req, &req.Target, api.ToSign
	case api.RouteSeal.Pattern:
		req := new(api.SealRequest)
		return req, &req.Target, api.ToSign
	case api.RouteRevoke.Pattern:
		req := new(api.RevokeRequest)
		return req, &req.Target, api.ToRevoke
	case api.RouteVouch.Pattern:
		req := new(api.VouchRequest)
		return req, &req.Author, api.ToSign
	case api.RouteTrustJudgement.Pattern:
		req := new(api.JudgementRequest)
		return req, &req.Author, api.ToSign
	case api.RouteTransfer.Pattern:
		req := new(api.TransferRequest)
		return req, &req.To, api.ToSign
	}
	return nil, nil, ""
}
