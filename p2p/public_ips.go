package p2p

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/dockchains/dockchain/internal/lru"
)

// Nodes that meet through a relay ask each other for their public IPs, to learn whether they are behind the same NAT.
// The request is empty. The response has 16 bytes for each IP, with IPv4 addresses mapped to IPv6 (RFC 4291).
const (
	opPublicIPs  = "public-ips"
	maxPublicIPs = 8 // most public IPs that one node reports as its own; a large NAT has several
	ipSize       = 16

	publicIPsInterval = 10 * time.Second // minimum time between requests for one peer's public IPs
	maxAskedPeers     = 2048
)

// publicIPs records the public IPs of this node and of the peers that it asked.
type publicIPs struct {
	seen atomic.Bool // whether any peer has ever seen this node at a public IP

	mu       sync.Mutex             // guards observed, and the check and update of request times
	observed map[peer.ID]netip.Addr // this node's public IP, as seen by each connected peer
	asked    *lru.LRU[peer.ID, time.Time]
	answers  *lru.LRU[peer.ID, []netip.Addr]
}

func newPublicIPs() *publicIPs {
	return &publicIPs{
		observed: map[peer.ID]netip.Addr{},
		asked:    lru.New[peer.ID, time.Time](maxAskedPeers),
		answers:  lru.New[peer.ID, []netip.Addr](maxAskedPeers),
	}
}

// observe records that a peer sees this node at a, if that is a public address.
func (p *publicIPs) observe(by peer.ID, a ma.Multiaddr) {
	ip, _ := remoteIP(a)
	if !ip.IsValid() || !isPublicDirect(a) {
		return
	}
	p.seen.Store(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.observed[by] = ip
}

// forget drops the public IP at which a now disconnected peer saw this node.
func (p *publicIPs) forget(by peer.ID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.observed, by)
}

// own returns the IPs at which the most peers see this node.
func (p *publicIPs) own() []netip.Addr {
	p.mu.Lock()
	defer p.mu.Unlock()
	count := map[netip.Addr]int{}
	for _, ip := range p.observed {
		count[ip]++
	}
	ips := slices.SortedFunc(maps.Keys(count), func(a, b netip.Addr) int { return cmp.Compare(count[b], count[a]) })
	return ips[:min(len(ips), maxPublicIPs)]
}

// of returns the public IPs that peer id last reported as its own.
func (p *publicIPs) of(id peer.ID) []netip.Addr {
	ips, _ := p.answers.Get(id)
	return slices.Clone(ips)
}

// allowRequest reports whether enough time has passed to ask peer id for its public IPs again. If so, it records the
// time of the new request.
func (p *publicIPs) allowRequest(id peer.ID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last, ok := p.asked.Get(id); ok && time.Since(last) < publicIPsInterval {
		return false
	}
	p.asked.Set(id, time.Now())
	return true
}

// handle answers a peer's request for this node's public IPs, with 16 bytes for each IP.
func (p *publicIPs) handle(context.Context, network.Conn, []byte) (res []byte, _ error) {
	for _, ip := range p.own() {
		b := ip.As16()
		res = append(res, b[:]...)
	}
	return res, nil
}

// parsePublicIPs returns the IPs in an opPublicIPs response, or nil if it is malformed.
func parsePublicIPs(res []byte) (ips []netip.Addr) {
	if len(res)%ipSize != 0 || len(res) > maxPublicIPs*ipSize {
		return nil
	}
	for b := range slices.Chunk(res, ipSize) {
		ips = append(ips, netip.AddrFrom16([ipSize]byte(b)).Unmap())
	}
	return ips
}

// dialIfSameNAT asks a relayed peer for its public IPs. If this node shares one, the two are behind the same NAT, so
// it dials the peer's private addresses.
func (h *Host) dialIfSameNAT(id peer.ID) {
	isRefused := func(a ma.Multiaddr) bool { return !h.bans.InterceptAddrDial(id, a) }
	if !slices.ContainsFunc(h.base.Peerstore().Addrs(id), isRefused) || !h.publicIPs.allowRequest(id) {
		return
	}
	res, err := h.request(network.WithNoDial(context.Background(), opPublicIPs), id, opPublicIPs, nil)
	if err != nil {
		h.log.Debug("cannot learn the public address of a peer", "peer", id, "err", oneLine(err))
	} else {
		h.publicIPs.answers.Set(id, parsePublicIPs(res))
	}
	if h.gate.net.sharesPublicIP(id) {
		h.dialDirect(id)
	}
}
