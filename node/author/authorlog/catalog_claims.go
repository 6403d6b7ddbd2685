package authorlog

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Claims resolves the domains and accounts that authors claim. Only NamespaceOf may use the network.
type Claims interface {
	// AuthorOf returns the author who has proved control of domain, or "". If this node has used the domain as an
	// author's name before and the claim no longer holds, the error says why.
	AuthorOf(domain string) (ledger.AuthorID, error)
	// DomainOf returns the domain to show in the names of an author's images, or "".
	DomainOf(ledger.AuthorID) string
	// PrefixesAt returns the elements that may precede the author's repositories at domain, and whether a node serves
	// her images there.
	PrefixesAt(domain string) (prefixes []string, isHost bool)
	// Confined returns the authors who are known only through their hosts. See package hosts.
	Confined() map[ledger.AuthorID]bool
	// NamesOf returns an author's verified names.
	NamesOf(ledger.AuthorID) []api.Name
	// NamespaceOf returns the author who has proved ownership of the registry namespace that contains repository,
	// given as HOST/REPO. rest is the part of REPO after the namespace. If ask is set, it contacts the registry to
	// check claims that are not verified yet.
	NamespaceOf(ctx context.Context, repository string, ask bool) (author ledger.AuthorID, rest string)
	// NamespaceFailure returns an error if a failed request has left a claim to such a namespace unverified.
	NamespaceFailure(repository string) error
	// RevokersOf returns the authors whose revocations apply to the images of repository, and its path in their logs.
	RevokersOf(ctx context.Context, repository string) (authors []ledger.AuthorID, rest string)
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
func (noClaims) PrefixesAt(string) ([]string, bool)       { return nil, false }
func (noClaims) Confined() map[ledger.AuthorID]bool       { return nil }
func (noClaims) NamesOf(ledger.AuthorID) []api.Name       { return nil }
func (noClaims) OnEntries([]*ledger.Entry)                {}
func (noClaims) OnLogRemoved(ledger.AuthorID)             {}
func (noClaims) OnTrustChanged()                          {}

func (noClaims) NamespaceFailure(string) error { return nil }

func (noClaims) RevokersOf(context.Context, string) ([]ledger.AuthorID, string) { return nil, "" }

func (noClaims) NamespaceOf(context.Context, string, bool) (ledger.AuthorID, string) { return "", "" }
