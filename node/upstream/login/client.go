package login

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"strings"
	"sync"
	"time"
)

// A Client is a client of this node that can answer a registry's challenge itself. The zero value is a client that
// cannot. Printing a Client does not reveal its credentials.
type Client struct {
	repository    string
	authorization func() string // nil without credentials; a function, so that reflection cannot read it
}

// NewClient returns a client that asks for repository, a canonical HOST/REPO. authorization is its Authorization
// header, or "" if it has sent none.
func NewClient(repository, authorization string) Client {
	c := Client{repository: repository}
	if authorization != "" {
		c.authorization = func() string { return authorization }
	}
	return c
}

// Repository returns the repository that c asks for, or "" for the zero Client.
func (c Client) Repository() string { return c.repository }

// IsFor reports whether c has sent credentials for repository.
func (c Client) IsFor(repository string) bool {
	return c.authorization != nil && c.repository == repository
}

var idKey = sync.OnceValue(func() []byte { return []byte(rand.Text()) })

// ID identifies c's credentials within this process, without revealing them. It is "" if c has none.
func (c Client) ID() string {
	if c.authorization == nil {
		return ""
	}
	mac := hmac.New(sha256.New, idKey())
	mac.Write([]byte(c.authorization()))
	return hex.EncodeToString(mac.Sum(nil))
}

// HasToken reports whether c's credentials are a bearer token, rather than a password.
func (c Client) HasToken() bool { return c.token() != "" }

func (c Client) token() string {
	if c.authorization == nil {
		return ""
	}
	scheme, token, _ := strings.Cut(c.authorization(), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// TokenExpiry returns when c's token expires. It checks no signature, so call it only for a token that the registry
// has accepted. A token that is not a JWT with an expiry gets the default lifetime, starting at firstUse.
func (c Client) TokenExpiry(firstUse time.Time) time.Time {
	_, rest, _ := strings.Cut(c.token(), ".")
	payload, _, _ := strings.Cut(rest, ".")
	var claims struct {
		Expiry int64 `json:"exp"`
	}
	b, err := base64.RawURLEncoding.DecodeString(payload)
	if err == nil {
		err = json.Unmarshal(b, &claims)
	}
	if err != nil || claims.Expiry <= 0 {
		return firstUse.Add(defaultTokenTTL)
	}
	return time.Unix(claims.Expiry, 0)
}
