package node

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/claims"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/retention"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/typed"
)

// NamesConfig controls the verification of names, such as domains, that authors claim.
type NamesConfig = claims.Config

// Pin protects an image from garbage collection. If the image's name starts with a domain that hosts no registry, Pin
// first looks up the author who claims that domain.
func (b backend) Pin(
	ctx context.Context, req retention.PinRequest, report func(transfers.Progress),
) (got retention.Pin, err error) {
	err = b.node.services.Names.WithDomainLookup(ctx, req.Target, func() error {
		got, err = b.node.services.Pinner.Pin(ctx, req, report)
		return err
	})
	return got, err
}

// SetAlias gives an author a local name, which must not be in use in the registry. a.Author may be a name that the
// author claims, such as a domain. It may be empty if the alias itself is the claimed name.
func (b backend) SetAlias(ctx context.Context, a authorlog.Alias) error {
	claimed := a.Name
	if a.Author == "" && strings.Contains(a.Name, ".") {
		a.Author = a.Name
		if name, err := nameproof.Parse(a.Name); err == nil {
			a.Name = name
		}
	}
	if strings.Contains(a.Author, ".") {
		author, err := b.node.services.Names.Lookup(ctx, a.Author)
		if err != nil && !errors.Is(err, errdefs.ErrChangedHands) { // setting the alias accepts the new owner
			return err
		}
		claimed, a.Author = a.Author, string(author)
	}
	if err := b.node.setAlias(ctx, a); err != nil {
		return err
	}
	author := ledger.AuthorID(strings.ToLower(typed.Word(a.Author)))
	b.node.services.Names.SetOwner(claimed, author)
	b.node.services.Names.CheckSoon(author)
	return nil
}

func (n *Node) setAlias(ctx context.Context, a authorlog.Alias) error {
	if name := typed.Word(a.Name); n.secondaries.find(name) != nil || name != "" && name == n.prefix() {
		return fmt.Errorf("%w: %s is one of this node's networks; choose another name", errdefs.ErrBadRequest, name)
	}
	if !n.services.Names.HasNoRegistry(a.Name) {
		if err := n.registry.MayName(ctx, a); err != nil {
			return err
		}
	}
	a.Force = false
	return n.services.SetAlias(ctx, a)
}

// RemoveAlias removes a local name for an author. If name is not an alias but a name, such as a domain, whose claim is
// no longer valid, the node forgets which author had claimed it.
func (b backend) RemoveAlias(ctx context.Context, name string) error {
	err := b.node.services.Syncer.RemoveAlias(ctx, name)
	if errors.Is(err, errdefs.ErrNoAlias) && b.node.services.Names.Forget(name) {
		return nil
	}
	return err
}
