package network

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeperstate"
)

// ErrNewPeerID means that [Network.Run] has ended because the network must be opened again, with new keys.
var ErrNewPeerID = errors.New("a clone has the same peer id, so this node takes a new one")

// A node that meets its clone waits as long as it has been running, within these limits, and then looks again. So the
// newcomer gives way, and the node that others already know keeps its peer ID.
const (
	minCloneWait = time.Second
	maxCloneWait = time.Minute
)

// onCopy wakes leaveSharedPeerID.
func (n *Network) onCopy() {
	select {
	case n.copyFound <- struct{}{}:
	default:
	}
}

// leaveSharedPeerID waits until another node runs with this node's peer ID. It then renames the key and returns
// [ErrNewPeerID], unless something depends on the ID. An unconfirmed copy of a keeper stops instead.
func (n *Network) leaveSharedPeerID(ctx context.Context) error {
	started := time.Now()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-n.copyFound:
		}
		if n.keeperState().IsUnconfirmedCopy() {
			return api.ErrOriginalRuns
		}
		if n.needsPeerID(ctx) {
			continue
		}
		retry.Sleep(ctx, min(minCloneWait+time.Since(started), maxCloneWait))
		if !n.hasRunningClone(ctx) || n.needsPeerID(ctx) {
			continue
		}
		if err := n.retireIdentity(); err != nil {
			n.log.Warn("cannot take a new peer id", "err", err)
			continue
		}
		return ErrNewPeerID
	}
}

// retireIdentity makes the next start create new keys for the peer and the witness.
func (n *Network) retireIdentity() error {
	if err := n.healing().RetireWitness(); err != nil {
		return err
	}
	retired, err := keeperstate.RetirePeerKey(n.cfg.PeerKeyFile(), time.Now())
	if err == nil {
		n.log.Info("the old peer key is kept", "file", retired)
	}
	return err
}

// hasRunningClone reports whether another node answers with this node's peer ID right now.
func (n *Network) hasRunningClone(ctx context.Context) bool {
	asked := time.Now()
	for _, c := range n.Host.SeekCopies(ctx) {
		if !c.Seen.Before(asked) {
			return true
		}
	}
	return false
}

// needsPeerID reports whether the node is a keeper or a member of a private network, has signed or cosigned, or keeps
// journals for machines that name it. It also returns true if it cannot tell.
func (n *Network) needsPeerID(ctx context.Context) bool {
	head, headErr := n.Ledger.Head(n.Me.ID)
	cosigned, witnessErr := n.Store.Witness().Records(ctx, "", 1)
	return headErr != nil || witnessErr != nil || n.private != nil || head.Size > 1 || len(cosigned) > 0 ||
		n.keeperState().IsKeeper() || !filesys.IsEmpty(filepath.Join(n.cfg.Home, "journal-copies"))
}
