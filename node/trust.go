package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
)

// aliasTrusted makes the name of each trusted person an alias of their author ID, so that alice/app resolves to
// Alice's image. It returns a note for each name that is already taken.
func (n *Node) aliasTrusted(ctx context.Context) (notes []string) {
	for _, a := range n.services.Approver.Unnamed() {
		n.services.Names.CheckSoon(ledger.AuthorID(a.Author))
		switch err := n.setAlias(ctx, a); {
		case errors.Is(err, errdefs.ErrAliasTaken):
			notes = append(notes, fmt.Sprintf("the images of %s are called %s/… here: %v", a.Name, a.Author, err))
		case err != nil:
			n.log.Warn("cannot give a trusted person a name", "name", a.Name, "err", err)
		}
	}
	return notes
}

// syncTrusted creates aliases for the trusted authors and starts fetching their logs.
func (n *Node) syncTrusted(ctx context.Context) {
	for _, note := range n.aliasTrusted(ctx) {
		n.log.Info("a name is already taken", "note", note)
	}
	n.services.Approver.PrefetchLogs()
}

// Trust adds a person's keys to the trust policy, and makes the person's name an alias of their author ID. If req has
// no keys and names a domain that is not an alias, Trust looks up the domain's author.
func (b backend) Trust(ctx context.Context, req trustpolicy.TrustRequest) (trustpolicy.TrustStatus, error) {
	if domain, err := nameproof.Parse(req.Name); err == nil && len(req.Keys) == 0 {
		if nameproof.KindOf(domain) != nameproof.Domain {
			return trustpolicy.TrustStatus{}, fmt.Errorf("%w: a person needs a short name; "+
				"give one with dockchain alias add NAME %s, and trust NAME", errdefs.ErrBadRequest, domain)
		}
		if _, err := b.node.store.Alias(domain); err != nil {
			author, err := b.node.services.Names.Lookup(ctx, domain)
			if err != nil {
				return trustpolicy.TrustStatus{}, err
			}
			req = trustpolicy.TrustRequest{Name: domain, Keys: []string{string(author)}}
		}
	}
	s, err := b.node.services.Approver.Trust(ctx, req)
	if err != nil {
		return s, err
	}
	s.Notes = append(s.Notes, b.node.aliasTrusted(ctx)...)
	b.node.services.Approver.PrefetchLogs()
	return s, nil
}

// Trusted returns the trust policy. It also creates aliases for people who were added to trust.toml by hand.
func (b backend) Trusted(ctx context.Context) (trustpolicy.TrustStatus, error) {
	s, err := b.node.services.Approver.Trusted(ctx)
	if err == nil {
		s.Notes = b.node.aliasTrusted(ctx)
	}
	return s, err
}

// UnrequireAs removes the signature rule for the given image pattern and role.
func (b backend) UnrequireAs(ctx context.Context, images, role string) (trustpolicy.TrustStatus, error) {
	return b.node.services.Approver.UnrequireAs(ctx, images, role)
}
