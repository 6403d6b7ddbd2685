package authorlog

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

// SetAlias sets the user's alias for an author, and requests the author's log again if a quota refused it.
func (syncer *Syncer) SetAlias(ctx context.Context, a api.Alias) error {
	a.Name, a.Author = typed.Word(a.Name), strings.ToLower(typed.Word(a.Author))
	author, err := ledger.ParseAuthorID(a.Author)
	if err != nil {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	err = syncer.deps.Store.SetAlias(a.Name, author)
	if errors.Is(err, store.ErrInvalid) || errors.Is(err, store.ErrBadAlias) {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if err != nil {
		return err
	}
	if err := errors.Join(syncer.deps.Catalog.LoadAliases(), syncer.LoadVouches(ctx, author)); err != nil {
		return err
	}
	syncer.retryRefused(author)
	return nil
}

// RemoveAlias deletes an alias.
func (syncer *Syncer) RemoveAlias(_ context.Context, name string) error {
	err := syncer.deps.Store.DeleteAlias(typed.Word(name))
	if errors.Is(err, store.ErrNotFound) {
		return fmt.Errorf("%w: %s", api.ErrNoAlias, name)
	}
	return errors.Join(err, syncer.deps.Catalog.LoadAliases())
}

// retryRefused requests author's log again if a quota refused it. Call it when the quota may have grown.
func (syncer *Syncer) retryRefused(author ledger.AuthorID) {
	gap, _ := syncer.deps.Validator.rejected.gap(author) // the verdict reports errors
	leftOut := syncer.deps.Quotas.Partial() && !syncer.hasLog(author)
	if gap == nil && !leftOut && syncer.deps.Quotas.RefusalReason(author) == nil {
		return
	}
	syncer.deps.Quotas.State.ClearRefusal(author)
	job := syncJob{author: author, size: 1}
	if gap != nil {
		job.size = gap.Want
	}
	syncer.enqueueAnywhere(job)
}

// RecordVouches passes the vouches by trusted authors among entries to the quota system. Since a vouch can raise an
// author's quota, it requests that author's log again if it was refused.
func (syncer *Syncer) RecordVouches(entries []*ledger.Entry) error {
	for _, e := range entries {
		v, ok := e.Statement.(*ledger.Vouch)
		if !ok {
			continue
		}
		trusted, err := syncer.deps.Catalog.Trusts(e.Author)
		if err != nil {
			return err
		}
		if trusted {
			syncer.deps.Quotas.State.RecordVouch(e.Author, v)
			syncer.retryRefused(v.For)
		}
	}
	return nil
}

// LoadVouches reads vouches, statements that raise another author's log quota, from the stored logs. The argument only
// names the one log to read; if it is "", this node's log and those of all trusted authors are read.
func (syncer *Syncer) LoadVouches(ctx context.Context, only ledger.AuthorID) error {
	authors := []ledger.AuthorID{only}
	if only == "" {
		authors = syncer.deps.Catalog.TrustedAuthors()
	}
	for _, by := range authors {
		err := syncer.deps.Ledger.EntriesOf(ctx, by, 0, func(e *ledger.Entry) error {
			if v, ok := e.Statement.(*ledger.Vouch); ok {
				syncer.deps.Quotas.State.RecordVouch(by, v)
				syncer.retryRefused(v.For)
			}
			return nil
		})
		if err != nil && !api.IsNotFound(err) {
			return fmt.Errorf("reading for whom %s vouches: %w", by, err)
		}
	}
	return nil
}
