package journalcopies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// uncoveredSpans returns the gaps in whole that no span in covered overlaps. It ignores gaps of up to two heartbeats.
func uncoveredSpans(whole api.JournalSpan, covered []api.JournalSpan) (all []api.JournalSpan) {
	slices.SortFunc(covered, func(a, b api.JournalSpan) int { return a.Since.Compare(b.Since) })
	for _, c := range append(covered, api.JournalSpan{Since: whole.Until, Until: whole.Until}) {
		if c.Since.After(whole.Until) {
			c.Since = whole.Until
		}
		if c.Since.Sub(whole.Since) > 2*heartbeatInterval {
			all = append(all, api.JournalSpan{Since: whole.Since, Until: c.Since})
		}
		if c.Until.After(whole.Since) {
			whole.Since = c.Until
		}
	}
	return all
}

// Prove returns a proof of the entries in a time range, from this machine's journal or from the copies of another
// machine's.
func (copier *Copier) Prove(ctx context.Context, own *journal.Journal, req api.StretchRequest) (out api.Stretch, err error) {
	host, err := copier.deps.Catalog.ResolveAuthor(cmp.Or(req.Host, authorlog.SelfAuthor))
	if err != nil {
		return out, err
	}
	whole := api.JournalSpan{Since: req.Since, Until: req.Until}
	if whole.Until.IsZero() || whole.Until.After(copier.deps.Clock.Now()) {
		whole.Until = copier.deps.Clock.Now()
	}
	if req.Since.IsZero() || !whole.Since.Before(whole.Until) {
		return out, fmt.Errorf("%w: the time range must start in the past and end after its start", api.ErrBadRequest)
	}
	if host != copier.deps.Me.ID && len(copier.cfg.Keeper.Held(host)) == 0 {
		return out, fmt.Errorf("%w: no journal of %s is copied here", api.ErrNotFound, req.Host)
	}
	head, err := copier.deps.Ledger.Head(host)
	if err != nil {
		return out, err
	}
	author, err := copier.deps.Ledger.Prove(ctx, host, head.Size-1)
	if err != nil {
		return out, err
	}
	proof, covered, err := copier.proveCopies(ctx, author, req, &out)
	if begins := own.Begins(); host == copier.deps.Me.ID && err == nil && !begins.IsZero() {
		var line []byte
		line, err = own.ProveStretch(ctx, req.Since, req.Until, author)
		proof, covered = append(proof, line...), append(covered, api.JournalSpan{Since: begins, Until: whole.Until})
	}
	out.Proof, out.Missing = string(proof), uncoveredSpans(whole, covered)
	switch {
	case errors.Is(err, journal.ErrLongStretch), len(proof) > api.MaxStretch:
		return api.Stretch{}, fmt.Errorf("%w: %w", api.ErrBadRequest, journal.ErrLongStretch)
	case err == nil && proof == nil:
		says := []string{"there is no entry in that time range"}
		for _, s := range out.Missing {
			says = append(says, "nothing is known here of "+s.String())
		}
		return api.Stretch{}, fmt.Errorf("%w: %s", api.ErrNotFound, strings.Join(says, "; "))
	}
	return out, err
}

func (copier *Copier) proveCopies(ctx context.Context, author *ledger.Proved, req api.StretchRequest, out *api.Stretch) (proof []byte, covered []api.JournalSpan, err error) {
	for _, h := range copier.cfg.Keeper.Held(author.Author()) {
		shut := copier.unlock(ctx, h, true)
		line, err := h.Prove(ctx, req.Since, req.Until, author)
		if proof = append(proof, line...); err != nil || len(proof) > api.MaxStretch {
			return proof, nil, err
		}
		covered = append(covered, api.JournalSpan{Since: h.Begins(), Until: h.Until})
		for _, d := range h.Locked() {
			day := api.JournalSpan{Since: d.Begins(), Until: d.Begins().AddDate(0, 0, 1)}
			if !day.Until.After(req.Since) || (!req.Until.IsZero() && !day.Since.Before(req.Until)) {
				continue
			}
			if shut[d.JournalDay] == "" {
				out.Opened = appendDay(out.Opened, day)
			} else {
				out.Sealed = appendDay(out.Sealed, day)
			}
		}
	}
	return proof, covered, nil
}

// appendDay adds day to spans, or extends the last one if they touch.
func appendDay(spans []api.JournalSpan, day api.JournalSpan) []api.JournalSpan {
	if n := len(spans); n > 0 && !spans[n-1].Until.Before(day.Since) && spans[n-1].Since.Before(day.Until) {
		spans[n-1].Until = day.Until
		return spans
	}
	return append(spans, day)
}
