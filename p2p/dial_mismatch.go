package p2p

import (
	"errors"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"

	"github.com/dockchains/dockchain/internal/peeraddr"
)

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
