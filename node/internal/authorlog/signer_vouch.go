package authorlog

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// VouchRequest asks to vouch for another author.
type VouchRequest struct {
	Author string    `json:"author"` // alias or id of the author to vouch for
	Until  time.Time `json:"until"`  // when the vouch expires; a time in the past ends an earlier vouch
	Way
}

// Vouch vouches for another author until req.Until. It replaces any earlier vouch for that author.
func (signer *Signer) Vouch(ctx context.Context, req VouchRequest) (Appended, error) {
	author, err := signer.deps.Catalog.ResolveAuthor(req.Author)
	if err != nil {
		return Appended{}, err
	}
	if author == signer.deps.Me.ID {
		return Appended{}, fmt.Errorf("%w: you cannot vouch for yourself", errdefs.ErrBadRequest)
	}
	st := &ledger.Vouch{For: author, Expires: req.Until.UTC().Truncate(time.Second)}
	return signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) {
		vouches, err := signer.vouchesBy(ctx, signer.deps.Me.ID)
		if err != nil {
			return 0, false, err
		}
		for _, v := range vouches {
			if v.Author == string(author) && v.Until.Equal(st.Expires) {
				return v.Entry, true, nil
			}
		}
		return 0, false, nil
	})
}

// vouchesBy returns the unexpired vouches that the given author has made.
func (signer *Signer) vouchesBy(ctx context.Context, by ledger.AuthorID) ([]Voucher, error) {
	names, err := signer.deps.Catalog.NamedAuthors()
	if err != nil {
		return nil, err
	}
	latest := map[ledger.AuthorID]Voucher{}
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
		latest[s.For] = Voucher{Author: string(s.For), Name: name, Trusted: trusted, Entry: e.Index, Until: s.Expires}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading for whom %s vouches: %w", by, err)
	}
	var out []Voucher
	for _, v := range latest {
		if v.Until.After(signer.deps.Clock.Now()) {
			out = append(out, v)
		}
	}
	slices.SortFunc(out, func(a, b Voucher) int { return cmp.Compare(a.Author, b.Author) })
	return out[:min(len(out), MaxOpinions)], nil
}
