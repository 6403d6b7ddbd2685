package p2p

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// ConnectAt connects to the node of this network at an address such as those in Config.Bootstrap, and returns its ID.
func (h *Host) ConnectAt(ctx context.Context, addr string) (peer.ID, error) {
	a, err := ma.NewMultiaddr(addr)
	if err != nil {
		return "", fmt.Errorf("%w %q: %w", ErrBadAddress, addr, err)
	}
	if _, id := peer.SplitAddr(a); h.base.Network().Connectedness(id) == network.Connected && h.isMember(id) {
		return id, nil
	}
	resolved, err := resolve(ctx, dnsResolver(h.cfg.Sockets), a)
	if len(resolved) == 0 {
		return "", cmp.Or(err, errors.New("its name has no address"))
	}
	var info peer.AddrInfo
	for _, a := range resolved {
		transport, id := peer.SplitAddr(a)
		if info.ID = cmp.Or(info.ID, id); id != "" && id != info.ID {
			return "", fmt.Errorf("%w: %s names several nodes", ErrBadAddress, addr)
		}
		if len(transport) > 0 {
			info.Addrs = append(info.Addrs, transport)
		}
	}
	h.gate.permit(info, dialTimeout)
	if len(info.Addrs) > 0 && !slices.ContainsFunc(info.Addrs, isRelayed) {
		ctx = network.WithForceDirectDial(ctx, "named") // despite the backoff after a failed dial
	}
	if info.ID == "" {
		if info.ID, err = h.probePeerID(ctx, info.Addrs...); err != nil {
			return "", err
		}
	}
	if info.ID == h.ID() {
		return "", errors.New("it is this node")
	}
	if err := h.connect(ctx, info); err != nil {
		return "", err
	}
	if !h.isMember(info.ID) {
		return "", errWrongNetwork
	}
	return info.ID, nil
}
