package authorlog

import "context"

// Wake makes the background loop ask the witnesses to cosign this node's log now.
func (witnesses *Witnesses) Wake() { wake(witnesses.Set.grown) }

// OwnLogConflicts returns how often a witness has reported a longer or different version of this node's log. When the
// number changes, the local copy must be checked before the next append.
func (witnesses *Witnesses) OwnLogConflicts() uint64 { return witnesses.ownLogConflicts.Load() }

// ExposeOwnLog stops withholding this node's still empty log from peers, and gossips its head.
func (witnesses *Witnesses) ExposeOwnLog(ctx context.Context) error {
	head, err := witnesses.deps.Ledger.Head(witnesses.deps.Me.ID)
	if err != nil || !witnesses.deps.Catalog.isWithheld(head) {
		return err
	}
	if err := witnesses.deps.Catalog.ExposeLog(); err != nil {
		return err
	}
	witnesses.gossipLast(ctx, head)
	return nil
}
