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
