package signing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Vouch vouches for another author until req.Until, which raises that author's log quota on nodes that trust this one.
// It replaces any earlier vouch for that author.
func (signer *Signer) Vouch(ctx context.Context, req api.VouchRequest) (api.Said, error) {
	author, err := signer.deps.Catalog.ResolveAuthor(req.Author)
	if err != nil {
		return api.Said{}, err
	}
	if author == signer.deps.Me.ID {
		return api.Said{}, fmt.Errorf("%w: you cannot vouch for yourself", api.ErrBadRequest)
	}
	st := &ledger.Vouch{For: author, Expires: req.Until.UTC().Truncate(time.Second)}
	return signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) { return signer.findVouch(st) })
}

// findVouch reports whether st repeats this author's current vouch for the same author, and returns its index.
func (signer *Signer) findVouch(st *ledger.Vouch) (entry uint64, isSame bool, err error) {
	places, err := signer.deps.Store.About(string(st.For), signer.deps.Me.ID)
	if err != nil {
		return 0, false, err
	}
	for _, at := range slices.Backward(places) {
		e, whyVoid, err := signer.deps.Catalog.EntryAt(at)
		if errors.Is(err, ledger.ErrNotFound) {
			continue // the log was replaced by a shorter one
		}
		if err != nil {
			return 0, false, err
		}
		if v, ok := e.Statement.(*ledger.Vouch); ok && v.For == st.For && whyVoid == "" {
			return at.Index, v.Expires.Equal(st.Expires) && v.Expires.After(signer.deps.Clock.Now()), nil
		}
	}
	return 0, false, nil
}

// vouchesBy returns the unexpired vouches that the given author has made.
func (signer *Signer) vouchesBy(ctx context.Context, by ledger.AuthorID) ([]api.Voucher, error) {
	names, err := signer.deps.Catalog.NamedAuthors()
	if err != nil {
		return nil, err
	}
	latest := map[ledger.AuthorID]api.Voucher{}
	err = signer.deps.Ledger.EntriesOf(ctx, by, 0, func(e *ledger.Entry) error {
		s, ok := e.Statement.(*ledger.Vouch)
		if !ok {
			return nil
		}
		why, err := signer.deps.Ledger.Stands(e)
		if err != nil || why != "" {
			return err
		}
		name, trusted := signer.deps.Catalog.NameIn(names, s.For)
		latest[s.For] = api.Voucher{Author: string(s.For), Name: name, Trusted: trusted, Entry: e.Index, Until: s.Expires}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading for whom %s vouches: %w", by, err)
	}
	var out []api.Voucher
	for _, v := range latest {
		if v.Until.After(signer.deps.Clock.Now()) {
			out = append(out, v)
		}
	}
	slices.SortFunc(out, func(a, b api.Voucher) int { return cmp.Compare(a.Author, b.Author) })
	return out[:min(len(out), authorlog.MaxOpinions)], nil
}
