package authorlog

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// Name is a domain or account that an author claims and has proved to control. It does not mean that the author can be
// trusted.
type Name struct {
	Name    string    `json:"name"`    // the claimed name: a domain, github.com/ACCOUNT or REGISTRY/NAMESPACE
	Checked time.Time `json:"checked"` // when the proof was last verified
	// Registry is set if the domain runs its own registry. Image names with that domain then refer to the registry,
	// not to the author.
	Registry bool `json:"registry,omitempty"`
	// LooksLike is a confusingly similar name of another author whom you trust or have an alias for.
	LooksLike string `json:"looks_like,omitempty"`
}

// Claims resolves the domains and accounts that authors claim. Only NamespaceOf may use the network.
type Claims interface {
	// AuthorOf returns the author who has proved control of domain, or "". If this node has used the domain as an
	// author's name before and the claim no longer holds, the error says why.
	AuthorOf(domain string) (ledger.AuthorID, error)
	// DomainOf returns the domain to show in the names of an author's images, or "".
	DomainOf(ledger.AuthorID) string
	// NamesOf returns an author's verified names.
	NamesOf(ledger.AuthorID) []Name
	// NamespaceOf returns the author who has proved ownership of the registry namespace that contains repository,
	// given as HOST/REPO. rest is the part of REPO after the namespace. If ask is set, it contacts the registry to
	// check claims that are not verified yet.
	NamespaceOf(ctx context.Context, repository string, ask bool) (author ledger.AuthorID, rest string)
	// OnEntries is called with newly indexed entries, and OnLogRemoved after a log was deleted.
	OnEntries([]*ledger.Entry)
	OnLogRemoved(ledger.AuthorID)
	// OnTrustChanged is called when the user's aliases or trusted authors change.
	OnTrustChanged()
}

// Claims returns the resolver of claimed names. It is never nil.
func (c *Catalog) Claims() Claims {
	if c.deps.Claims == nil {
		return noClaims{}
	}
	return c.deps.Claims
}

type noClaims struct{}

func (noClaims) AuthorOf(string) (ledger.AuthorID, error) { return "", nil }
func (noClaims) DomainOf(ledger.AuthorID) string          { return "" }
func (noClaims) NamesOf(ledger.AuthorID) []Name           { return nil }
func (noClaims) OnEntries([]*ledger.Entry)                {}
func (noClaims) OnLogRemoved(ledger.AuthorID)             {}
func (noClaims) OnTrustChanged()                          {}

func (noClaims) NamespaceOf(context.Context, string, bool) (ledger.AuthorID, string) { return "", "" }
