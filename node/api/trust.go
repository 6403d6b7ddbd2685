package api

import (
	"context"
	"errors"
	"io"
)

// Errors from reading or changing a trust file.
var (
	// ErrBadTrustFile means that the trust file is invalid. The message gives the location.
	ErrBadTrustFile = errors.New("cannot read the people and rules")
	// ErrBadKey means that a key is malformed, or is a private key.
	ErrBadKey = errors.New("this key cannot be used")
	// ErrKeyTaken means that a key already belongs to another person.
	ErrKeyTaken = errors.New("the key belongs to somebody else")
	// ErrUnfulfillable means that too few of a rule's signers have a valid key.
	ErrUnfulfillable = errors.New("the rule cannot be fulfilled")
	// ErrNotTrusted means that the trust file has no such person or rule.
	ErrNotTrusted = errors.New("not in the file")
	// ErrBadName means that a person's name, an image pattern or a role is invalid.
	ErrBadName = errors.New("this name cannot be used")
)

// MaxTrustFile is the maximum size of a trust file, in bytes.
const MaxTrustFile = 16 << 20

// TrustStatus lists the people you trust and the signatures that images need.
//
// See [Client.Trusted].
type TrustStatus struct {
	People []TrustedPerson `json:"people"`
	Rules  []TrustRule     `json:"rules"`
	File   string          `json:"file"` // path of the policy file
	// Problem is why the file cannot be used as it is now; the last good version applies.
	Problem string   `json:"problem,omitempty"`
	Notes   []string `json:"notes,omitempty"` // warnings and hints
}

// TrustedPerson is a person with all of their keys.
type TrustedPerson struct {
	Name string       `json:"name"`
	Keys []TrustedKey `json:"keys"`
}

// TrustedKey is an author id, or a key of OpenPGP or cosign.
type TrustedKey struct {
	ID    string   `json:"id"`              // an author id, openpgp:FINGERPRINT or cosign:SHA256
	Names []string `json:"names,omitempty"` // the names in an OpenPGP key
	// Fault is why the key's signatures do not count, for example because it expired or was revoked.
	Fault string `json:"fault,omitempty"`
}

// TrustRule says how many signatures images need.
//
// See [Client.Require].
type TrustRule struct {
	Images     string   `json:"images"`       // a repository name, or a prefix followed by /*
	Signatures int      `json:"signatures"`   // number of signatures required; 0 means none
	Of         []string `json:"of,omitempty"` // people whose signatures count; empty: everybody in the file
	As         string   `json:"as,omitempty"` // only signatures with this role count, and not the publisher's
}

// TrustRequest adds keys to a person.
//
// See [Client.Trust]. Set Name to what you call the person, and Keys to author IDs, aliases, or OpenPGP or cosign
// public keys.
type TrustRequest struct {
	Name string `json:"name"`
	// Keys are author ids, aliases, or OpenPGP or cosign public keys as text. If empty, Name is used as an alias.
	Keys []string `json:"keys,omitempty"`
}

// Trusted returns the user's trusted people and signature rules.
func (c *Client) Trusted(ctx context.Context) (TrustStatus, error) {
	return call(ctx, c, RouteTrusted, None{})
}

// TrustText returns the node's trust file (people and rules) as TOML.
func (c *Client) TrustText(ctx context.Context) (_ []byte, err error) {
	res, err := c.do(ctx, RouteTrustText.Pattern, &None{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, res.Body.Close()) }()
	return io.ReadAll(io.LimitReader(res.Body, MaxTrustFile))
}

// Trust adds keys to a trusted person.
func (c *Client) Trust(ctx context.Context, req TrustRequest) (TrustStatus, error) {
	return call(ctx, c, RouteTrust, req)
}

// Distrust removes a trusted person or, if keys are given, only those keys.
func (c *Client) Distrust(ctx context.Context, name string, keys ...string) (TrustStatus, error) {
	return call(ctx, c, RouteDistrust, DistrustParams{name, keys})
}

// Require adds a rule that requires signatures on matching images.
func (c *Client) Require(ctx context.Context, r TrustRule) (TrustStatus, error) {
	return call(ctx, c, RouteRequire, r)
}

// Unrequire removes the signature rule for an image pattern.
func (c *Client) Unrequire(ctx context.Context, images string) (TrustStatus, error) {
	return call(ctx, c, RouteUnrequire, UnrequireParams{Images: images})
}

// UnrequireAs removes the signature rule for an image pattern and signer role. An empty role selects the rule without
// one.
func (c *Client) UnrequireAs(ctx context.Context, images, role string) (TrustStatus, error) {
	return call(ctx, c, RouteUnrequire, UnrequireParams{Images: images, Role: role})
}
