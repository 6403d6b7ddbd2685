package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// TrustStatus lists the people whom you trust, and the signatures that images need. [Client.Trusted] returns it, and so
// do the methods that change either.
//
// See [trustpolicy.TrustStatus] for its fields.
type TrustStatus = trustpolicy.TrustStatus

// TrustRequest asks [Client.Trust] to add keys to a person whom you trust. Set Name to what you call the person, and
// Keys to author IDs, aliases, or OpenPGP or cosign public keys.
//
// See [trustpolicy.TrustRequest] for its fields.
type TrustRequest = trustpolicy.TrustRequest

// TrustRule says how many signatures some images need. For [Client.Require], set Images to a repository, or to a prefix
// followed by /*, and Signatures to the number. Of limits whose signatures count.
//
// See [trustpolicy.TrustRule] for its fields.
type TrustRule = trustpolicy.TrustRule

// Types for the user's trust policy: trusted people and signature rules.
type (
	TrustedPerson = trustpolicy.TrustedPerson
	TrustedKey    = trustpolicy.TrustedKey
)

// Errors of the trust policy.
var (
	ErrBadTrustFile  = people.ErrBadFile
	ErrBadKey        = people.ErrBadKey
	ErrKeyTaken      = people.ErrTaken
	ErrUnfulfillable = people.ErrUnfulfillable
	ErrNotTrusted    = people.ErrUnknown
	ErrBadName       = people.ErrBadName
)

// Trust manages the user's trusted people and signature rules. [Client] implements it.
type Trust interface {
	Trusted(context.Context) (TrustStatus, error)
	TrustText(context.Context) ([]byte, error)
	Trust(context.Context, TrustRequest) (TrustStatus, error)
	Distrust(ctx context.Context, name string, keys ...string) (TrustStatus, error)
	Require(context.Context, TrustRule) (TrustStatus, error)
	Unrequire(ctx context.Context, images string) (TrustStatus, error)
	UnrequireAs(ctx context.Context, images, role string) (TrustStatus, error)
}

func (s *server) trustRoutes(mux *router) {
	if s.Trust == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/trust", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.Trust.Trusted) })
	mux.HandleFunc("GET /api/v1/trust/file", func(w http.ResponseWriter, r *http.Request) {
		text, err := s.Trust.TrustText(r.Context())
		if err != nil {
			writeError(w, err)
			return
		}
		w.Header().Set("Content-Type", "application/toml")
		_, _ = w.Write(text) // fails only if the client has disconnected
	})
	mux.HandleFunc("POST /api/v1/trust/people", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Trust.Trust) })
	mux.HandleFunc("DELETE /api/v1/trust/people/{name}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (TrustStatus, error) {
			return s.Trust.Distrust(ctx, r.PathValue("name"), r.URL.Query()["key"]...)
		})
	})
	mux.HandleFunc("POST /api/v1/trust/rules", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Trust.Require) })
	mux.HandleFunc("DELETE /api/v1/trust/rules", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (TrustStatus, error) {
			images, role := r.URL.Query().Get("images"), r.URL.Query().Get("as")
			if role == "" {
				return s.Trust.Unrequire(ctx, images)
			}
			return s.Trust.UnrequireAs(ctx, images, role)
		})
	})
}

// Trusted returns the user's trusted people and signature rules.
func (c *Client) Trusted(ctx context.Context) (TrustStatus, error) {
	return c.trust(ctx, http.MethodGet, "trust", nil)
}

func (c *Client) trust(ctx context.Context, method, path string, body any) (res TrustStatus, err error) {
	err = c.call(ctx, method, path, body, &res)
	return res, err
}

// TrustText returns the node's trust file (people and rules) as TOML.
func (c *Client) TrustText(ctx context.Context) (_ []byte, err error) {
	res, err := c.do(ctx, http.MethodGet, "trust/file", nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, res.Body.Close()) }()
	return io.ReadAll(io.LimitReader(res.Body, people.MaxFile))
}

// Trust adds keys to a trusted person.
func (c *Client) Trust(ctx context.Context, req TrustRequest) (TrustStatus, error) {
	return c.trust(ctx, http.MethodPost, "trust/people", req)
}

// Distrust removes a trusted person or, if keys are given, only those keys.
func (c *Client) Distrust(ctx context.Context, name string, keys ...string) (TrustStatus, error) {
	path := "trust/people/" + url.PathEscape(name)
	if len(keys) > 0 {
		path += "?" + url.Values{"key": keys}.Encode()
	}
	return c.trust(ctx, http.MethodDelete, path, nil)
}

// Require adds a rule that requires signatures on matching images.
func (c *Client) Require(ctx context.Context, r TrustRule) (TrustStatus, error) {
	return c.trust(ctx, http.MethodPost, "trust/rules", r)
}

// Unrequire removes the signature rule for an image pattern.
func (c *Client) Unrequire(ctx context.Context, images string) (TrustStatus, error) {
	return c.trust(ctx, http.MethodDelete, "trust/rules?"+url.Values{"images": {images}}.Encode(), nil)
}

// UnrequireAs removes the signature rule for an image pattern and signer role. An empty role selects the rule without
// one.
func (c *Client) UnrequireAs(ctx context.Context, images, role string) (TrustStatus, error) {
	return c.trust(ctx, http.MethodDelete, "trust/rules?"+url.Values{"images": {images}, "as": {role}}.Encode(), nil)
}
