package response

import "net/http"

// The error codes with which a registry refuses a request.
const codeUnauthorized, codeDenied = "UNAUTHORIZED", "DENIED"

// A Refusal says how a registry or its token server has refused a request.
type Refusal int

const (
	NotRefused   Refusal = iota
	Unauthorized         // the credentials are missing or invalid, as with 401
	Denied               // these credentials do not permit the request, but others may, as with 403
	Withheld             // nobody gets the content
)

// Refusal decides whether e is a refusal, for registries and token servers alike. A proxy's page may have the status of
// one, so callers that remember refusals also check the Form.
//
// Some services refuse with an unusual status, which only the code tells from a fault. ECR Public answers 400 DENIED to
// an expired token, and Quay 405 DENIED for a disabled namespace. Harbor's policies answer 412, and Quay answers 410
// for an expired tag.
func (e Error) Refusal() Refusal {
	switch e.Status {
	case http.StatusUnauthorized:
		return Unauthorized
	case http.StatusForbidden:
		return Denied
	case http.StatusPreconditionFailed:
		return Withheld
	case http.StatusPaymentRequired, http.StatusConflict, http.StatusGone, http.StatusLocked,
		http.StatusUnavailableForLegalReasons:
		if e.Form == JSON {
			return Withheld
		}
	}
	isHidden := e.Status == http.StatusNotFound && !e.FromTokenServer // to a client, the image does not exist
	switch {
	case e.Status/100 != 4, e.Status == http.StatusTooManyRequests, isHidden, e.ReadOnly:
		return NotRefused
	case e.code == codeUnauthorized:
		return Unauthorized
	case e.code == codeDenied:
		return Denied
	}
	return NotRefused
}

// IsRefusal reports whether e is a refusal of any kind.
func (e Error) IsRefusal() bool { return e.Refusal() != NotRefused }

// Forbids reports whether e forbids the request, even if its credentials are valid.
func (e Error) Forbids() bool { return e.Refusal() == Denied || e.Refusal() == Withheld }

// RejectsToken reports whether the registry asked for credentials although the request had a token.
func (e Error) RejectsToken() bool { return e.Refusal() == Unauthorized && e.HadToken }
