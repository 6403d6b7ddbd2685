package signing

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Transfer gives a repository to another author, who has to accept it.
func (signer *Signer) Transfer(ctx context.Context, req api.TransferRequest) (api.Said, error) {
	author, repo, err := signer.deps.Catalog.ParseRepo(req.Name)
	if err != nil {
		return api.Said{}, err
	}
	if author != signer.deps.Me.ID {
		return api.Said{}, fmt.Errorf("%w: %s", api.ErrNotYours, req.Name)
	}
	to, err := signer.deps.Catalog.ResolveAuthor(req.To)
	if err != nil {
		return api.Said{}, err
	}
	if to == signer.deps.Me.ID {
		return api.Said{}, fmt.Errorf("%w: %s is yours already", api.ErrBadRequest, req.Name)
	}
	return signer.AppendStatement(ctx, &ledger.Transfer{Repo: repo, To: to}, req.Way, func() (uint64, bool, error) {
		o, err := signer.deps.Ledger.Ownership(signer.deps.Me.ID, repo)
		if err == nil && !o.Owned && o.Transferred == "" {
			err = fmt.Errorf("%w: you have released nothing as %s", api.ErrNotFound, req.Name)
		}
		return o.Index, o.Transferred == to, err
	})
}

// AcceptRepository accepts a repository that another author has transferred to this node's author.
func (signer *Signer) AcceptRepository(ctx context.Context, req api.AcceptRequest) (api.Said, error) {
	from, repo, err := signer.deps.Catalog.ParseRepo(req.Name)
	if err != nil {
		return api.Said{}, err
	}
	if _, err := signer.deps.Ledger.Head(from); errors.Is(err, ledger.ErrUnknownAuthor) {
		signer.deps.Syncer.FetchLog(ctx, from)
	}
	given, err := signer.deps.Ledger.Ownership(from, repo)
	if err != nil {
		return api.Said{}, err
	}
	if given.Transferred != signer.deps.Me.ID {
		return api.Said{}, fmt.Errorf("%w: %s", api.ErrNotGiven, req.Name)
	}
	return signer.AppendStatement(ctx, &ledger.Accept{Repo: repo, From: from, Transfer: given.Index}, req.Way, func() (uint64, bool, error) {
		entry, err := signer.deps.Ledger.Accepted(signer.deps.Me.ID, repo, from, given.Index)
		if errors.Is(err, ledger.ErrNotFound) {
			return 0, false, nil
		}
		return entry, err == nil, err
	})
}
