package authorlog

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
)

// Observe reports the cosignatures on a release or, if text names an author, on that author's log. Like a fetch, it
// requests more cosignatures if the quorum is not met.
func (witnesses *Witnesses) Observe(ctx context.Context, text string) (api.Sighted, error) {
	author, entry, err := witnesses.resolveSubject(ctx, text)
	if err != nil {
		return api.Sighted{}, err
	}
	head, err := witnesses.deps.Ledger.Head(author)
	if errors.Is(err, ledger.ErrUnknownAuthor) {
		err = fmt.Errorf("%w: this node does not have the log of %s", api.ErrNotFound, text)
	}
	if err != nil {
		return api.Sighted{}, err
	}
	need := uint64(1)
	if entry != nil {
		need = *entry + 1
	}
	s, err := witnesses.deps.Validator.Observation(author, need)
	if err == nil && (s.Wrong != nil || !s.Quorum) && len(witnesses.Set.Clients) > 0 {
		s, err = witnesses.refreshObservation(ctx, author, need, head.Size-1)
	}
	if err != nil {
		return api.Sighted{}, err
	}
	if head, err = witnesses.deps.Ledger.Head(author); err != nil { // the log may have grown during the refresh
		return api.Sighted{}, err
	}
	out := witnesses.describeObservation(s)
	out.Author, out.Entry, out.LogSize = string(author), entry, head.Size
	return out, nil
}

// resolveSubject resolves text to an author and, if text names an image, the index of its release.
func (witnesses *Witnesses) resolveSubject(ctx context.Context, text string) (ledger.AuthorID, *uint64, error) {
	if !strings.ContainsAny(text, "/:") {
		witnesses.deps.Syncer.RequireAuthor(ctx, text)
		author, err := witnesses.deps.Catalog.ResolveAuthor(text)
		return author, nil, err
	}
	witnesses.deps.Syncer.RequireImage(ctx, text)
	t, err := witnesses.deps.Catalog.MovedTarget(text)
	if err != nil {
		return "", nil, err
	}
	records, err := witnesses.deps.Catalog.LocalRecords(ctx, t)
	if err != nil {
		return "", nil, err
	}
	if len(records) == 0 {
		return "", nil, fmt.Errorf("%w: no author known to this node has released %s", api.ErrNotFound, text)
	}
	return records[0].Author, &records[0].Index, nil
}

// refreshObservation asks witnesses and peers for cosignatures on author's log, whose newest entry has the index last.
// It returns which witnesses have now cosigned the log, and whether they satisfy the witness policy. need is the
// minimum number of entries that a cosignature must cover.
func (witnesses *Witnesses) refreshObservation(ctx context.Context, author ledger.AuthorID, need, last uint64) (policy.Sighting, error) {
	unlock, err := witnesses.recentSearches.Lock(ctx, string(author))
	if err != nil {
		return policy.Sighting{}, err
	}
	defer unlock()
	p, err := witnesses.deps.Ledger.Prove(ctx, author, last)
	if err != nil {
		return policy.Sighting{}, err
	}
	if _, err := witnesses.findCosignatures(ctx, p); err != nil {
		witnesses.log.Debug("not all witnesses cosigned", "author", author, "err", err)
	}
	return witnesses.deps.Validator.Observation(author, need)
}

func (witnesses *Witnesses) describeObservation(s policy.Sighting) api.Sighted {
	_, _, why := witnesses.deps.Validator.Rule.Witnessed(s.Signed)
	out := api.Sighted{
		Policy: witnesses.deps.Validator.Rule.Policy != nil, Required: witnesses.deps.Validator.Rule.Required, Asked: s.Asked, Of: s.Of, Unknown: s.Unknown,
		Quorum: witnesses.deps.Validator.Rule.Policy != nil && s.Quorum && s.Wrong == nil, Why: why, Witnesses: []api.SightingWitness{},
	}
	if len(s.Seen) > 0 {
		out.Size = s.Checkpoint.Size
	}
	if !s.Time.IsZero() {
		out.Time = &s.Time
	}
	if !out.Policy {
		return out
	}
	for _, w := range witnesses.deps.Validator.Rule.Policy.Witnesses {
		sw := api.SightingWitness{Name: w.Name, Key: w.Key.String()}
		for _, c := range s.Seen {
			if c.Witness.Name == w.Name {
				sw.Time = &c.Time
			}
		}
		out.Witnesses = append(out.Witnesses, sw)
	}
	return out
}
