package authorlog

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// KeyChange requests a proposal to change an author's keys. The new key set consists of this node's next key and the
// keys of Holders.
type KeyChange struct {
	Threshold int      `json:"threshold"`           // how many of the keys must sign
	Holders   []string `json:"holders,omitempty"`   // the other key holders, each an encoded ledger.Holder
	VoidFrom  uint64   `json:"void_from,omitempty"` // revokes entries from this one on; 0: none
}

// ProposeKeys returns a proposal to change the author's keys. The new keys must sign it.
func (signer *Signer) ProposeKeys(ctx context.Context, req KeyChange) (Appended, error) {
	signer.AppendMu.Lock()
	defer signer.AppendMu.Unlock()
	next, err := signer.deps.Me.Files.Next()
	if err != nil {
		return Appended{}, fmt.Errorf("reading the next key: %w", err)
	}
	upcoming, err := signer.deps.Me.Files.Upcoming()
	if err != nil {
		return Appended{}, fmt.Errorf("creating the key after the next: %w", err)
	}
	holders, err := parseHolders(req.Holders)
	if err != nil {
		return Appended{}, err
	}
	set := ledger.KeySet{Keys: []ledger.PublicKey{next.Public()}, Next: []string{upcoming.Public().Fingerprint()}}.With(req.Threshold, holders...)
	var st ledger.Statement = &ledger.Rotate{KeySet: set}
	if req.VoidFrom > 0 {
		st = &ledger.Recover{KeySet: set, VoidFrom: req.VoidFrom}
	}
	return signer.Propose(ctx, st, next)
}

func parseHolders(lines []string) ([]ledger.Holder, error) {
	var holders []ledger.Holder
	for _, line := range lines {
		h, err := ledger.ParseHolder([]byte(line))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
		}
		holders = append(holders, h)
	}
	return holders, nil
}

// Propose returns a proposal for st that is signed with key, for the other key holders to sign. The caller must hold
// AppendMu.
func (signer *Signer) Propose(ctx context.Context, st ledger.Statement, key ledger.Key) (Appended, error) {
	out := Appended{Type: st.Type(), What: DescribeStatement(st), Author: string(signer.deps.Me.ID)}
	if err := signer.EnsureReady(ctx); err != nil {
		return out, err
	}
	p, err := signer.deps.Ledger.Propose(ctx, signer.deps.Me.ID, st, key)
	if err != nil {
		return out, errdefs.SpaceError(WrapBadEntry(err))
	}
	said, err := p.Verify()
	if err != nil {
		return out, err
	}
	out.Entry, out.Proposal = said.Entry.Index, string(p.Encode())
	return out, nil
}

// CheckSingleKey returns ErrNeedsOthers if one key alone cannot sign for this node's author. If change is true, it
// checks for a key change. Otherwise it checks for an ordinary log entry, and also fails if the log is frozen.
func (signer *Signer) CheckSingleKey(change bool) error {
	if f, err := signer.deps.Ledger.Fault(signer.deps.Me.ID); err == nil && !change && !f.Final() {
		return fmt.Errorf("%w: its first %d entries stay valid", errdefs.ErrOwnFrozen, f.Common)
	}
	keys, err := signer.deps.Ledger.Keys(signer.deps.Me.ID)
	if err != nil {
		return err
	}
	must := keys.Threshold
	if change {
		must = keys.NextThreshold
	}
	if must > 1 {
		return fmt.Errorf("%w: %d keys", errdefs.ErrNeedsOthers, must)
	}
	return nil
}
