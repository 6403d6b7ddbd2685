// Package peeraddr parses the multiaddrs at which a node joins a network. Unlike package p2p, it links no libp2p host.
package peeraddr

import (
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// ErrInvalid means that an address is malformed. It is ErrInvalid.
var ErrInvalid = errors.New("bad peer address")

// Check returns an error unless [Parse] or [ParseWithoutID] accepts addr.
func Check(addr string) error {
	if _, err := Parse(addr); err == nil {
		return nil
	}
	_, err := ParseWithoutID(addr)
	return err
}

// Parse parses a multiaddr that ends in /p2p/ID, such as
// "/ip4/192.0.2.7/tcp/4747/p2p/12D3KooW...".
func Parse(s string) (peer.AddrInfo, error) {
	info, err := peer.AddrInfoFromString(s)
	if err != nil {
		return peer.AddrInfo{}, fmt.Errorf("%w %q: %w", ErrInvalid, s, err)
	}
	return *info, nil
}

// ParseWithoutID parses a multiaddr without a peer ID, such as /dns/seed.example/tcp/4747 or /dnsaddr/seed.example.
func ParseWithoutID(s string) (ma.Multiaddr, error) {
	a, err := ma.NewMultiaddr(s)
	if err != nil {
		return nil, fmt.Errorf("%w %q: %w", ErrInvalid, s, err)
	}
	first, rest := ma.SplitFirst(a)
	_, noID := a.ValueForProtocol(ma.P_P2P)
	if noID == nil || (first.Protocol().Code != ma.P_DNSADDR && len(rest) == 0) {
		return nil, fmt.Errorf("%w %q: use a host and a port", ErrInvalid, s)
	}
	return a, nil
}
