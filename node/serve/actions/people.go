package actions

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// PeopleDeps are the services that People uses.
type PeopleDeps struct {
	Node     Node
	Store    *store.Store
	Syncer   *authorlog.Syncer
	Approver *trustpolicy.Approver
	Names    *claims.Names // optional
}

// People keeps aliases, claimed names and the trust policy consistent.
type People struct {
	deps PeopleDeps
	log  *slog.Logger
}

// NewPeople returns the actions on people.
func NewPeople(deps PeopleDeps, log *slog.Logger) *People { return &People{deps, log} }

// SetAlias gives an author a local name, which must not be in use in the registry. a.Author may be a name that the
// author claims, such as a domain. It may be empty if the alias itself is the claimed name.
func (p *People) SetAlias(ctx context.Context, a api.Alias) error {
	claimed := a.Name
	if a.Author == "" && strings.Contains(a.Name, ".") {
		a.Author = a.Name
		if name, err := nameproof.Parse(a.Name); err == nil {
			a.Name = name
		}
	}
	if strings.Contains(a.Author, ".") {
		author, err := p.deps.Names.Lookup(ctx, a.Author)
		if err != nil && !errors.Is(err, api.ErrChangedHands) { // setting the alias accepts the new owner
			return err
		}
		claimed, a.Author = a.Author, string(author)
	}
	if err := p.setAlias(ctx, a); err != nil {
		return err
	}
	author := ledger.AuthorID(strings.ToLower(typed.Word(a.Author)))
	p.deps.Names.SetOwner(claimed, author)
	p.deps.Names.CheckSoon(author)
	return nil
}

// setAlias stores an alias, unless it conflicts with the node's other names or with the trust policy.
func (p *People) setAlias(ctx context.Context, a api.Alias) error {
	if err := p.deps.Node.CheckAlias(ctx, a); err != nil {
		return err
	}
	if err := p.deps.Approver.CheckAlias(a.Name, ledger.AuthorID(a.Author)); err != nil {
		return err
	}
	a.Force = false
	return p.deps.Syncer.SetAlias(ctx, a)
}

// RemoveAlias removes a local name for an author. If name is a claimed name that is no longer valid, or a domain that
// has begun to run a registry, the node also forgets which author it meant.
func (p *People) RemoveAlias(ctx context.Context, name string) error {
	err := p.deps.Syncer.RemoveAlias(ctx, name)
	if err != nil && !errors.Is(err, api.ErrNoAlias) {
		return err
	}
	if forgot := p.deps.Names.Forget(ctx, name); forgot {
		return nil
	}
	return err
}

// Trust adds a person's keys to the trust policy, and makes the person's name an alias of their author ID. If req has
// no keys and names a domain that is not an alias, Trust looks up the domain's author.
func (p *People) Trust(ctx context.Context, req api.TrustRequest) (api.TrustStatus, error) {
	if domain, err := nameproof.Parse(req.Name); err == nil && len(req.Keys) == 0 {
		if nameproof.KindOf(domain) != nameproof.Domain {
			return api.TrustStatus{}, fmt.Errorf("%w: a person needs a short name; "+
				"give one with dockchain alias add NAME %s, and trust NAME", api.ErrBadRequest, domain)
		}
		if _, err := p.deps.Store.Alias(domain); err != nil {
			author, err := p.deps.Names.Lookup(ctx, domain)
			if err != nil {
				return api.TrustStatus{}, err
			}
			req = api.TrustRequest{Name: domain, Keys: []string{string(author)}}
		}
	}
	s, err := p.deps.Approver.Trust(ctx, req)
	if err != nil {
		return s, err
	}
	s.Notes = append(s.Notes, p.aliasTrusted(ctx)...)
	p.deps.Approver.PrefetchLogs()
	return s, nil
}

// Trusted returns the trust policy. It also creates aliases for people who were added to trust.toml by hand.
func (p *People) Trusted(ctx context.Context) (api.TrustStatus, error) {
	s, err := p.deps.Approver.Trusted(ctx)
	if err == nil {
		s.Notes = p.aliasTrusted(ctx)
	}
	return s, err
}

// SyncTrusted creates aliases for the trusted authors and starts fetching their logs.
func (p *People) SyncTrusted(ctx context.Context) {
	for _, note := range p.aliasTrusted(ctx) {
		p.log.Info("a name is already taken", "note", note)
	}
	p.deps.Approver.PrefetchLogs()
}

// aliasTrusted makes the name of each trusted person an alias of their author ID, so that alice/app resolves to
// Alice's image. It returns a note for each name that is already taken.
func (p *People) aliasTrusted(ctx context.Context) (notes []string) {
	for _, a := range p.deps.Approver.Unnamed() {
		p.deps.Names.CheckSoon(ledger.AuthorID(a.Author))
		switch err := p.setAlias(ctx, a); {
		case errors.Is(err, api.ErrAliasTaken):
			notes = append(notes, fmt.Sprintf("the images of %s are called %s/… here: %v", a.Name, a.Author, err))
		case err != nil:
			p.log.Warn("cannot give a trusted person a name", "name", a.Name, "err", err)
		}
	}
	return notes
}
