package signing

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/notices"
)

// maxDropped limits how many invalidated log entries the result of a key recovery lists.
const maxDropped = 1000

// RecoverKeys replaces the author's keys, like RotateKeys, and invalidates the log entries that req selects.
// Invalidated entries that withdrew trust or access, such as revocations, are signed again in the same commit. It also
// unfreezes a forked log: the valid branch is the one signed with the successor key that the author declared in
// advance.
func (signer *Signer) RecoverKeys(ctx context.Context, req api.RecoverRequest) (api.Recovered, error) {
	opts := checkOptions{besideCopy: true, withoutMissing: req.WithoutMissing}
	if req.DryRun {
		return signer.previewRecovery(ctx, req, opts)
	}
	var out api.Recovered
	status, err := signer.rekey(ctx, opts, func() (plan rekeyPlan, err error) {
		out, plan, err = signer.planRecovery(ctx, req)
		return plan, err
	})
	if err != nil {
		return api.Recovered{}, err
	}
	out.AuthorStatus = status
	return out, nil
}

func (signer *Signer) previewRecovery(ctx context.Context, req api.RecoverRequest, opts checkOptions) (api.Recovered, error) {
	signer.appendMu.Lock()
	err := signer.ensureLogComplete(ctx, opts)
	signer.appendMu.Unlock()
	if err != nil {
		return api.Recovered{}, err
	}
	out, _, err := signer.planRecovery(ctx, req)
	if err != nil {
		return api.Recovered{}, err
	}
	out.AuthorStatus, err = signer.Author(ctx, authorlog.SelfAuthor)
	return out, err
}

// planRecovery prepares a key recovery without changing the log. It returns the report for the user, and a plan that
// says which log entries to invalidate and which of them, such as revocations, to sign again with the new key.
func (signer *Signer) planRecovery(ctx context.Context, req api.RecoverRequest) (api.Recovered, rekeyPlan, error) {
	from, err := signer.voidFrom(req)
	if err != nil {
		return api.Recovered{}, rekeyPlan{}, err
	}
	out, plan := api.Recovered{VoidFrom: from, Dropped: []api.LogEntry{}}, rekeyPlan{voidFrom: &from}
	if isEmpty, err := signer.voidsNothing(from); err != nil || (isEmpty && req.SignAgain == nil) {
		return out, plan, err // the log may be long, so do not read it
	}
	granted := map[grant]time.Time{}
	invited := map[string]bool{}   // member keys listed before the first voided entry
	isRevived := map[string]bool{} // repositories in which the revocation of a tag is not signed again
	// offer lists e under the number in shown, and plans to sign it again if req selects it.
	offer := func(e *ledger.Entry, shown api.LogEntry) error {
		again := signer.deps.FounderKey != nil && signer.deps.FounderKey.RemovesFounderKey(e) // never optional
		if !again && isProtective(e, granted) {
			out.Protective = append(out.Protective, shown)
			again = req.SignAgain == nil || slices.Contains(*req.SignAgain, shown.Index)
		}
		if !again {
			if r, ok := e.Statement.(*ledger.Revoke); ok && r.Tag != "" {
				isRevived[r.Repo] = true
			}
			return nil
		}
		st, err := protectivePart(e, invited)
		out.SignedAgain, plan.signAgain = append(out.SignedAgain, shown.Index), append(plan.signAgain, st)
		return err
	}
	err = signer.deps.Ledger.EntriesOf(ctx, signer.deps.Me.ID, 0, func(e *ledger.Entry) error {
		if e.Index < from {
			if m, ok := ledger.MemberIn(e); ok {
				invited[string(m.Key)] = true
			}
			return signer.recordGrant(granted, e)
		}
		entry, err := authorlog.EntryOf(e)
		if err != nil {
			return err
		}
		if entry.Statement = nil; len(out.Dropped) < maxDropped {
			out.Dropped = append(out.Dropped, entry)
		}
		return offer(e, entry)
	})
	if err == nil {
		err = signer.eachForeignRestriction(offer)
	}
	if err == nil {
		var revocations []ledger.Statement
		out.MovedBack, revocations, err = signer.movedTags(ctx, from, isRevived)
		plan.signAgain = append(plan.signAgain, revocations...)
	}
	if err != nil || req.SignAgain == nil {
		return out, plan, err
	}
	for _, index := range *req.SignAgain {
		if !slices.Contains(out.SignedAgain, index) {
			return out, plan, fmt.Errorf("%w: entry %d is not among the protective entries from %d on",
				api.ErrBadRequest, index, from)
		}
	}
	return out, plan, nil
}

// voidsNothing reports whether the log ends before the index from, and no other history has a restriction.
func (signer *Signer) voidsNothing(from uint64) (bool, error) {
	l, me := signer.deps.Ledger, signer.deps.Me.ID
	head, headErr := l.Head(me)
	all, err := l.Restrictions(me)
	isForeign := func(e *ledger.Entry) bool { return !notices.IsLogged(l, e) }
	return from >= head.Size && !slices.ContainsFunc(all, isForeign), errors.Join(headErr, err)
}

// foreignProtective returns the protective statements that only another history of this author's log has. Any change
// of keys undoes them, unless it signs them again.
func (signer *Signer) foreignProtective(ctx context.Context) ([]ledger.Statement, error) {
	_, plan, err := signer.planRecovery(ctx, api.RecoverRequest{VoidFrom: new(uint64(math.MaxUint64))})
	return plan.signAgain, err
}

// checkNoForeignProtective guards a change of keys that cannot sign anything again.
func (signer *Signer) checkNoForeignProtective(ctx context.Context) error {
	undone, err := signer.foreignProtective(ctx)
	if err != nil || len(undone) == 0 {
		return err
	}
	return fmt.Errorf("%w: this would undo revocations or removals in the other history", api.ErrOwnFrozen)
}

// eachForeignRestriction calls f for each restriction that only another history of this author's log has. Users select
// entries by number, so shown.Index is one that no other entry has: 1003 for entry 3.
func (signer *Signer) eachForeignRestriction(f func(e *ledger.Entry, shown api.LogEntry) error) error {
	l, me := signer.deps.Ledger, signer.deps.Me.ID
	head, headErr := l.Head(me)
	valid, validErr := l.StandingSize(me)
	all, err := l.Restrictions(me)
	if err := errors.Join(headErr, validErr, err); err != nil {
		return err
	}
	offset, isTaken := uint64(1000), map[uint64]bool{}
	for offset < head.Size {
		offset *= 10
	}
	for _, e := range all {
		if e.Release != nil || notices.IsLogged(l, e) {
			continue
		}
		shown, err := authorlog.EntryOf(e)
		if err != nil {
			return err
		}
		shown.Index, shown.Statement = e.Index+offset, nil
		for isTaken[shown.Index] {
			shown.Index += offset
		}
		isTaken[shown.Index] = true
		shown.About += fmt.Sprintf(" (entry %d of another history)", e.Index)
		adopted := *e
		if r, ok := e.Statement.(*ledger.Revoke); ok {
			revoke := *r
			revoke.LastValid = min(r.LastValid, valid-1) // later indexes mean other entries here
			adopted.Statement = &revoke
		}
		if err := f(&adopted, shown); err != nil {
			return err
		}
	}
	return nil
}

// recordGrant adds the permission that the log entry e grants to granted, with its expiry time. It does nothing if e
// grants none or is no longer valid.
func (signer *Signer) recordGrant(granted map[grant]time.Time, e *ledger.Entry) error {
	g, until, ok := grantIn(e.Statement)
	if !ok {
		return nil
	}
	why, err := signer.deps.Ledger.Stands(e)
	if err == nil && why == "" {
		granted[g] = until
	}
	return err
}

// voidFrom returns the index of the first entry that req revokes.
func (signer *Signer) voidFrom(req api.RecoverRequest) (uint64, error) {
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil {
		return 0, err
	}
	fault, err := signer.deps.Ledger.Fault(signer.deps.Me.ID)
	switch {
	case err != nil && !errors.Is(err, ledger.ErrNotFound):
		return 0, err
	case req.VoidFrom != nil:
		return *req.VoidFrom, nil
	case err == nil:
		return min(fault.Common, head.Size), nil
	case req.WithoutMissing, req.Alone:
		return head.Size, nil
	}
	return 0, fmt.Errorf("%w: the log is not frozen, so name the first entry to revoke", api.ErrBadRequest)
}
