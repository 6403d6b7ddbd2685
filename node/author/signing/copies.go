package signing

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Identity identifies the author that a node signs for, and how recent the node's key is. Rank is 1 for the
// author's first key, rises by 1 with each key change, and is 0 if the node cannot sign. If two nodes run on copies of
// one data directory, the higher rank takes precedence.
type Identity struct {
	Who  string
	Rank uint32
}

// currentIdentity is the node's signing identity and key as of the last updateIdentity.
type currentIdentity struct {
	Identity
	key ledger.PublicKey
}

// Identity returns this node's current signing identity.
func (signer *Signer) Identity() Identity { return signer.identity.Load().Identity }

// updateIdentity recomputes the signing identity from the current key and log. Call it before signing.
func (signer *Signer) updateIdentity() {
	v := currentIdentity{Identity{Who: string(signer.deps.Me.ID)}, signer.deps.Me.Key.Public()}
	keys, err := signer.deps.Ledger.Keys(signer.deps.Me.ID)
	if err == nil && keys.Has(v.key) && !signer.deps.Me.Restored.Unsure() {
		changes, _ := signer.deps.Ledger.KeyChanges(signer.deps.Me.ID)
		v.Rank = uint32(changes) + 1
	}
	signer.identity.Store(&v)
	signer.deps.CopyFinder.SetKey(signer.deps.Me.Key, v.Rank > 0)
}

// findCopies searches the network, for up to ownLogTimeout, for other nodes that use this node's keys.
func (signer *Signer) findCopies(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	signer.deps.CopyFinder.SeekCopies(ctx)
}

// checkSoleSigner returns an error if another node signs as this author. left is true if such a node was known but has
// gone.
func (signer *Signer) checkSoleSigner(ctx context.Context, opts checkOptions) (left bool, err error) {
	if signer.Identity().Rank == 0 || signer.signingCopy() == nil {
		return false, nil
	}
	signer.findCopies(ctx) // the copy may have stopped since
	switch c := signer.signingCopy(); {
	case c == nil:
		return true, nil
	case c.Decided: // a second change of keys would freeze the log for good
		return false, fmt.Errorf("%w, at %s", api.ErrReplaced, c.Where())
	case !opts.besideCopy:
		return false, fmt.Errorf("%w, at %s", api.ErrCopied, c.Where())
	}
	return false, nil
}

func (signer *Signer) signingCopy() *api.Copy {
	for _, c := range signer.deps.CopyFinder.Copies() {
		if c.Signs {
			return &c
		}
	}
	return nil
}
