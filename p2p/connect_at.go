package p2p

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/dockchains/dockchain/p2p/peeraddr"
)

// ConnectAt connects to the node of this network at an address such as those in Config.Bootstrap, and returns its ID.
// If a direct dial fails or is slow, it also tries the HTTP proxy that the environment has for that host.
func (h *Host) ConnectAt(ctx context.Context, addr string) (peer.ID, error) {
	a, err := ma.NewMultiaddr(addr)
	if err != nil {
		return "", fmt.Errorf("%w %q: %w", peeraddr.ErrInvalid, addr, err)
	}
	if _, id := peer.SplitAddr(a); h.base.Network().Connectedness(id) == network.Connected && h.isMember(id) {
		return id, nil
	}
	if t, ok := tunnelTo(a); ok {
		return h.connectEitherWay(ctx, a, t)
	}
	return h.connectAt(ctx, a)
}

// connectEitherWay dials a, and then t. It returns the first success.
func (h *Host) connectEitherWay(ctx context.Context, a ma.Multiaddr, t tunnel) (peer.ID, error) {
	through, err := h.tunnels.add(t)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var direct peer.ID
	var directErr error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if direct, directErr = h.connectAt(ctx, a); directErr == nil {
			cancel()
		}
	}()
	select {
	case <-ended:
		if directErr == nil {
			return direct, nil
		}
	case <-time.After(proxyDelay):
	}
	id, err := h.connectAt(ctx, append(through, a[len(through):]...)) // with the peer ID
	if err == nil {
		return id, nil
	}
	if <-ended; directErr == nil {
		return direct, nil
	}
	if refusal, ok := errors.AsType[*tunnelRefusal](err); ok {
		return "", fmt.Errorf("there is no direct way, and the proxy %s refuses: %w", t.proxy.Host, refusal)
	}
	return "", fmt.Errorf("through the proxy %s: %w; without it: %w", t.proxy.Host, err, directErr)
}

func (h *Host) connectAt(ctx context.Context, a ma.Multiaddr) (peer.ID, error) {
	resolved, err := resolve(ctx, dnsResolver(h.cfg.Sockets), a)
	if len(resolved) == 0 {
		return "", cmp.Or(err, errors.New("its name has no address"))
	}
	var info peer.AddrInfo
	for _, one := range resolved {
		transport, id := peer.SplitAddr(one)
		if info.ID = cmp.Or(info.ID, id); id != "" && id != info.ID {
			return "", fmt.Errorf("%w: %s names several nodes", peeraddr.ErrInvalid, a)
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
		_ = h.Disconnect(info.ID) // it may only have been too busy to say, and is asked again on a new connection
		return "", errWrongNetwork
	}
	return info.ID, nil
}
