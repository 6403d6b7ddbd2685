package authorlog

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/identity"
)

// ignoreCopyKey is in the context of who says that this node is the one to go on.
type ignoreCopyKey struct{}

// SigningIdentity is whom a node speaks for. Rank is how often the keys changed up to the one that
// is here, and one more: of two copies the one above is right. 0: it signs nothing.
type SigningIdentity struct {
	Who  string
	Rank uint32
}

// currentIdentity is with what this node spoke last.
type currentIdentity struct {
	SigningIdentity
	key ledger.PublicKey
}

// Identity is that of this node.
func (signer *Signer) Identity() SigningIdentity { return signer.identity.Load().SigningIdentity }

// UpdateIdentity notes with which key the next word is signed. The caller is about to sign.
func (signer *Signer) UpdateIdentity() {
	v := currentIdentity{SigningIdentity{Who: string(signer.deps.Me.ID)}, signer.deps.Me.Key.Public()}
	keys, err := signer.deps.Ledger.Keys(signer.deps.Me.ID)
	if err == nil && keys.Has(v.key) && !signer.deps.Me.Restored.Unsure() {
		changes, _ := signer.deps.Ledger.KeyChanges(signer.deps.Me.ID)
		v.Rank = uint32(changes) + 1
	}
	signer.identity.Store(&v)
	signer.deps.CopyFinder.SetKey(signer.deps.Me.Key, v.Rank > 0)
}

// findCopies asks who else runs with this node's keys.
func (signer *Signer) findCopies(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, ownLogTimeout)
	defer cancel()
	signer.deps.CopyFinder.SeekCopies(ctx)
}

// checkSoleSigner wants no other node to sign as this author. left reports that there was one, and
// is not any more.
func (signer *Signer) checkSoleSigner(ctx context.Context) (left bool, err error) {
	if signer.Identity().Rank == 0 || signer.signingCopy() == nil {
		return false, nil
	}
	signer.findCopies(ctx) // it may have been stopped since
	switch c := signer.signingCopy(); {
	case c == nil:
		return true, nil
	case c.Decided: // a second change of keys would freeze the log for good
		return false, fmt.Errorf("%w, at %s", errdefs.ErrReplaced, c.Where())
	case ctx.Value(ignoreCopyKey{}) == nil:
		return false, fmt.Errorf("%w, at %s", errdefs.ErrCopied, c.Where())
	}
	return false, nil
}

func (signer *Signer) signingCopy() *identity.Copy {
	for _, c := range signer.deps.CopyFinder.Copies() {
		if c.Signs {
			return &c
		}
	}
	return nil
}
