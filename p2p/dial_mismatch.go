package p2p

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"

	"github.com/dockchains/dockchain/p2p/peeraddr"
)

// connectGiven is like connect, but fails with the error of the given addresses. The routed host dials again if it
// learns another address, even by resolving a name. Its error then says only "dial backoff", which hides a mismatch.
func (h *Host) connectGiven(ctx context.Context, info peer.AddrInfo) error {
	if len(info.Addrs) == 0 || h.bans.has(info.ID) {
		return h.connect(ctx, info)
	}
	h.clearBackoff(info.ID)
	h.unblockInOutage()
	ctx = allowRelay(ctx, "connect")
	given := h.base.Connect(ctx, info)
	if given == nil {
		return nil
	}
	if err := h.routed.Connect(ctx, info); err != nil { // the backoff skips the addresses that have failed
		return fmt.Errorf("connecting to %s: %w", info.ID, withMismatch(oneLine(given), info.ID))
	}
	return nil
}

// withMismatch wraps the error of a dial in a [peeraddr.MismatchError] if other peers answered in place of want.
func withMismatch(err error, want peer.ID) error {
	dial, ok := errors.AsType[*swarm.DialError](err)
	if !ok {
		return err
	}
	var actual []peer.ID
	for _, attempt := range dial.DialErrors {
		m, ok := errors.AsType[sec.ErrPeerIDMismatch](attempt.Cause)
		if ok && m.Expected == want && !slices.Contains(actual, m.Actual) { // a relay's ID may differ too
			actual = append(actual, m.Actual)
		}
	}
	if len(actual) == 0 {
		return err
	}
	return &peeraddr.MismatchError{Actual: actual, Err: err}
}
