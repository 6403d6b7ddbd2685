package claims

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/author/signing"
)

// ClaimRequest asks to claim a name for this node's author.
type ClaimRequest struct {
	Name string `json:"name"` // the name to claim: a domain, github.com/ACCOUNT or REGISTRY/NAMESPACE
	signing.Way
}

// OwnClaim is a name that this node's author claims.
type OwnClaim struct {
	Name  string `json:"name"`
	Kind  string `json:"kind"`  // type of the name: "domain", "github" or "namespace"
	Entry uint64 `json:"entry"` // index of the claim in the author's log
	Proof string `json:"proof"` // where to publish the proof
	// Holds is set if the host confirms the claim, or did so within 30 days and has been unreachable since.
	Holds    bool      `json:"holds"`
	Checked  time.Time `json:"checked,omitzero"`   // when the host was last asked
	Problem  string    `json:"problem,omitempty"`  // what is wrong and how to fix it
	Registry bool      `json:"registry,omitempty"` // the domain runs a registry, so it cannot prefix your image names
}

// Claimed is the result of claiming a name: the log entry and the claim's status.
type Claimed struct {
	signing.Appended
	Claim *OwnClaim `json:"claim,omitempty"` // the claim's status; absent if the claim was only proposed
	// Unchecked is set if name checks are disabled, so this node will never confirm the claim.
	Unchecked bool `json:"unchecked,omitempty"`
}

// Claims lists the names that this node's author claims.
func (n *Names) Claims(context.Context) ([]OwnClaim, error) { return n.deps.Resolver.ownClaims(), nil }

// CheckClaim checks the proof of name if this node's author claims it, and then lists all claims. It signs nothing, so
// it needs no keeper and cannot renew a claim that has ended.
func (n *Names) CheckClaim(ctx context.Context, name string) ([]OwnClaim, error) {
	text, err := nameproof.Parse(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	r := n.deps.Resolver
	isClaimed := slices.ContainsFunc(r.claimsOf(n.deps.Me.ID), func(c claim) bool { return c.Name == text })
	if isClaimed && r.cfg.Check {
		r.check(ctx, text)
	}
	return n.Claims(ctx)
}

func (r *Resolver) ownClaims() []OwnClaim {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := []OwnClaim{}
	for _, c := range r.claims[r.deps.Me.ID] {
		name := r.names[c.Name]
		own := OwnClaim{
			Name:     c.Name,
			Kind:     nameproof.KindOf(c.Name),
			Entry:    c.Entry,
			Proof:    nameproof.Location(c.Name),
			Checked:  name.Checked,
			Problem:  name.Problem,
			Registry: name.Registry,
		}
		if own.Holds = name.checkOwner(r.deps.Me.ID, r.deps.Clock.SafeNow()) == nil; !own.Holds {
			own.Problem = name.invalidReason(r.deps.Me.ID)
		}
		if !own.Holds && !r.cfg.Check {
			own.Problem = disabledText
		}
		all = append(all, own)
	}
	return all
}

// Claim appends a claim to req.Name, such as a domain, to this author's log, unless the log already has it. It then
// checks the ownership proof that the name's host serves.
func (n *Names) Claim(ctx context.Context, req ClaimRequest) (Claimed, error) {
	text, said, err := n.sign(ctx, req, false)
	out := Claimed{Appended: said, Unchecked: !n.deps.Resolver.cfg.Check}
	if err != nil || said.Proposal != "" {
		return out, err
	}
	if n.deps.Resolver.cfg.Check {
		n.deps.Resolver.check(ctx, text)
	}
	all, err := n.Claims(ctx)
	if i := slices.IndexFunc(all, func(c OwnClaim) bool { return c.Name == text }); i >= 0 {
		out.Claim = &all[i]
	}
	return out, err
}

// EndClaim appends a log entry that withdraws this author's claim to req.Name.
func (n *Names) EndClaim(ctx context.Context, req ClaimRequest) (signing.Appended, error) {
	_, said, err := n.sign(ctx, req, true)
	return said, err
}

func (n *Names) sign(ctx context.Context, req ClaimRequest, end bool) (text string, _ signing.Appended, err error) {
	if text, err = nameproof.Parse(req.Name); err != nil {
		return "", signing.Appended{}, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	st, err := (&ledger.NameClaim{By: n.deps.Me.ID, Name: text, End: end}).Attest()
	if err != nil {
		return "", signing.Appended{}, signing.WrapBadEntry(err)
	}
	defer n.deps.Resolver.save()
	said, err := n.deps.Signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) {
		n.deps.Resolver.reload(n.deps.Me.ID)
		all := n.deps.Resolver.claimsOf(n.deps.Me.ID)
		switch i := slices.IndexFunc(all, func(c claim) bool { return c.Name == text }); {
		case i >= 0:
			return all[i].Entry, !end, nil
		case end:
			return 0, false, fmt.Errorf("%w: you do not claim %s", errdefs.ErrNotFound, text)
		case len(all) >= ledger.MaxClaims:
			return 0, false, fmt.Errorf("%w: an author can claim %d names; end one first, with --end", errdefs.ErrBadRequest, ledger.MaxClaims)
		}
		return 0, false, nil
	})
	return text, said, err
}
