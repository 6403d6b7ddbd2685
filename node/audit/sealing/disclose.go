package sealing

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/sealed"
	"github.com/dockchains/dockchain/node/store"
)

// Disclose gives others the key to an encrypted document, or to days of an encrypted journal. If this node's author
// holds only a share of the key, it reveals that share.
func (s *Sealer) Disclose(ctx context.Context, req api.DiscloseRequest) (out api.Disclosed, err error) {
	author, err := s.deps.Catalog.ResolveAuthor(req.Author)
	if err != nil {
		return out, err
	}
	to, recipients, err := s.audience(ctx, req.To)
	if err != nil {
		return out, err
	}
	var all []sealed.Disclosure
	if out.To = s.deps.Catalog.NamesOf(to); req.Since.IsZero() {
		all, err = s.documentDisclosures(ctx, store.EntryAt{Author: author, Index: req.Entry}, &out)
	} else {
		all, err = s.journalDisclosures(ctx, author, req.Since, req.Until, &out)
	}
	if err != nil || req.DryRun {
		return out, err
	}
	for _, d := range all {
		if d.To = to; to != nil {
			if d.Secret, err = sealed.Encrypt(d.Secret, recipients...); err != nil {
				return out, err
			}
		}
		said, err := s.deps.Signer.AppendStatement(ctx, d.Attest(), req.Way, func() (uint64, bool, error) { return s.findPublicDisclosure(d) })
		if err != nil {
			return out, err
		}
		out.Entries = append(out.Entries, said)
	}
	return out, nil
}

// audience resolves names to author IDs and their public encryption keys. Both results are nil for the name "all",
// which means everyone.
func (s *Sealer) audience(ctx context.Context, names []string) (to []ledger.AuthorID, recipients []string, err error) {
	switch names = splitNames(names); {
	case len(names) == 1 && strings.EqualFold(names[0], "all"):
		return nil, nil, nil
	case len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, "all") }):
		return nil, nil, fmt.Errorf("%w: disclose either to some people, or to all", api.ErrBadRequest)
	}
	if to, err = s.resolveAuthors(names); err != nil {
		return nil, nil, err
	}
	s.refresh(ctx, to...)
	recipients, err = s.recipients(to)
	return to, recipients, err
}

// findPublicDisclosure reports whether this node's log already reveals the same key as d to everyone, and returns that
// entry's index. It never matches a disclosure to named people. Those are signed again, because the recipients'
// encryption keys may have changed.
func (s *Sealer) findPublicDisclosure(d sealed.Disclosure) (entry uint64, is bool, err error) {
	want := d.Attest()
	err = s.deps.Catalog.EachAttest(want.Subject, s.deps.Me.ID, func(a *ledger.Attest, index uint64, stands bool) bool {
		entry, is = index, stands && slices.Equal(a.Predicate, want.Predicate)
		return !is
	})
	return entry, is, err
}

func (s *Sealer) documentDisclosures(ctx context.Context, at store.EntryAt, out *api.Disclosed) ([]sealed.Disclosure, error) {
	of, err := s.documentAt(ctx, at)
	if err != nil {
		return nil, err
	}
	d := sealed.Disclosure{Author: at.Author, Entry: at.Index}
	if d.IsPart = of.TrusteeIndex(s.deps.Me.ID) >= 0 && at.Author != s.deps.Me.ID && !slices.Contains(of.For, s.deps.Me.ID); d.IsPart {
		d.Secret, err = s.ownPart(of)
		out.Need = of.Need
	} else {
		d.Secret, _, err = s.unseal(ctx, of)
	}
	return []sealed.Disclosure{d}, err
}
