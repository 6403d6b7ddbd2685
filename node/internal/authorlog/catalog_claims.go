package authorlog

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// Name is a name that an author claims, and whose host names that author too. It does not mean that the author can be
// trusted.
type Name struct {
	Name    string    `json:"name"`    // a domain, github.com/ACCOUNT or REGISTRY/NAMESPACE
	Checked time.Time `json:"checked"` // when the host last named the author
	// The domain has a registry of its own, so it does not name the author's images.
	Registry bool `json:"registry,omitempty"`
	// LooksLike is the name of another author whom you trust or gave a name, if the two look alike.
	LooksLike string `json:"looks_like,omitempty"`
}

// Claims knows which names authors claim, and what their hosts said. Only NamespaceOf may contact anybody.
type Claims interface {
	// AuthorOf finds whose images a domain names; "": nobody's. The error says why it no longer does, where it was
	// in use here.
	AuthorOf(domain string) (ledger.AuthorID, error)
	// DomainOf is the domain by which an author's images are printed, or "".
	DomainOf(ledger.AuthorID) string
	// NamesOf are all names that count.
	NamesOf(ledger.AuthorID) []Name
	// NamespaceOf finds the author whom the namespace of HOST/REPO names, and the rest of REPO. With ask, the
	// registry is asked about claims that do not count yet.
	NamespaceOf(ctx context.Context, repository string, ask bool) (author ledger.AuthorID, rest string)
	// OnEntries hears of entries that were indexed, and OnLogRemoved of a log that is no longer here.
	OnEntries([]*ledger.Entry)
	OnLogRemoved(ledger.AuthorID)
	// OnTrustChanged hears that the user named or trusts other authors than before.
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
