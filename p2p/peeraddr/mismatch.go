package peeraddr

import "github.com/libp2p/go-libp2p/core/peer"

// A MismatchError is the error of a dial that reached only other peers than the expected one.
type MismatchError struct {
	Actual []peer.ID // at least one
	Err    error
}

func (e *MismatchError) Error() string { return e.Err.Error() }

func (e *MismatchError) Unwrap() error { return e.Err }
