package simnet

import (
	"context"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// A Host is a machine in a Network. It implements sockets.Stack.
type Host struct {
	net *Network
	ip  netip.Addr

	link             Link
	uplink, downlink queue
	frozen           int // the number of Freeze calls that are not undone
	listeners        map[endpoint]*listener
	ackTimeouts      map[uint16]time.Duration // by listening port
	portsUsed        int
	sent, received   int64
	bufferDivisor    int
}

// IP returns the host's address.
func (h *Host) IP() netip.Addr { return h.ip }

// SetLink changes the host's link, also for open connections.
func (h *Host) SetLink(l Link) { h.net.change(func() { h.link = l }) }

// ShrinkBuffers divides the send buffer and the receive window by n, for all data that the host sends.
func (h *Host) ShrinkBuffers(n int) { h.net.change(func() { h.bufferDivisor = n }) }

// shrunk returns the size of a buffer for data that the host sends. It needs the network's lock.
func (h *Host) shrunk(size int) int { return size / max(h.bufferDivisor, 1) }

// SetAckTimeout sets TCP_USER_TIMEOUT at both ends of the connections that port accepts from now on.
func (h *Host) SetAckTimeout(port uint16, timeout time.Duration) {
	h.net.change(func() { h.ackTimeouts[port] = timeout })
}

// Freeze keeps the host's programs from reading, sending and dialling, until thaw is called. As after SIGSTOP, its
// kernel still accepts connections and data. Unlike after SIGSTOP, its timers still fire.
func (h *Host) Freeze() (thaw func()) { return h.net.inject(func(delta int) { h.frozen += delta }) }

// Reset breaks all connections of the host, as when its programs are killed.
func (h *Host) Reset() {
	h.net.change(func() {
		for c := range h.net.conns {
			if c.host == h || c.peer.host == h && h.net.reachable(h, c.host) {
				c.fail(syscall.ECONNRESET)
			}
		}
	})
}

// BytesSent returns how much the host has sent to other hosts.
func (h *Host) BytesSent() int64 {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.sent
}

// BytesReceived returns how much other hosts have sent to the host.
func (h *Host) BytesReceived() int64 {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.received
}

// OpenConns returns the number of connections that the host's programs have not closed.
func (h *Host) OpenConns() (n int) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	for c := range h.net.conns {
		if c.host == h && !c.closed {
			n++
		}
	}
	return n
}

// InterfaceAddrs implements sockets.Stack.
func (h *Host) InterfaceAddrs() ([]net.Addr, error) {
	return []net.Addr{
		&net.IPNet{IP: localhost().AsSlice(), Mask: net.CIDRMask(8, 32)},
		&net.IPNet{IP: h.ip.AsSlice(), Mask: net.CIDRMask(16, 32)},
	}, nil
}

// Lookup implements sockets.Stack. It takes no time, and works across partitions.
func (h *Host) Lookup(_ context.Context, name string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(name); err == nil {
		return []netip.Addr{ip.Unmap()}, nil
	}
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if ip, ok := h.net.names[strings.ToLower(strings.TrimSuffix(name, "."))]; ok {
		return []netip.Addr{ip}, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
}

// An endpoint is a TCP address or, if ip is invalid, the path of a Unix socket.
type endpoint struct {
	ip   netip.Addr
	port uint16
	path string
}

func (e endpoint) isUnix() bool { return !e.ip.IsValid() }

func (e endpoint) addr() net.Addr {
	if e.isUnix() {
		return &net.UnixAddr{Net: "unix", Name: e.path}
	}
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(e.ip, e.port))
}

// overlaps reports whether e and other share a port on at least one address.
func (e endpoint) overlaps(other endpoint) bool {
	return e == other || e.port == other.port && (e.ip.IsUnspecified() || other.ip.IsUnspecified())
}

func (h *Host) resolve(network, address string) (endpoint, error) {
	if network == "unix" {
		return endpoint{path: address}, nil
	}
	if !strings.HasPrefix(network, "tcp") {
		return endpoint{}, net.UnknownNetworkError(network)
	}
	name, service, err := net.SplitHostPort(address)
	if err != nil {
		return endpoint{}, err
	}
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil || name == "" {
		return endpoint{ip: netip.IPv4Unspecified(), port: uint16(port)}, err
	}
	ips, err := h.Lookup(context.Background(), name)
	if err != nil {
		return endpoint{}, err
	}
	return endpoint{ip: ips[0], port: uint16(port)}, nil
}

func (h *Host) owns(e endpoint) bool {
	return e.isUnix() || e.ip == h.ip || e.ip.IsLoopback() || e.ip.IsUnspecified()
}

// The methods below need h.net.mu.

func (h *Host) listenerAt(at endpoint) *listener {
	for e, l := range h.listeners {
		if e.overlaps(at) {
			return l
		}
	}
	return nil
}

// ephemeralPort returns the next port of Linux's default range on which nobody listens.
func (h *Host) ephemeralPort() uint16 {
	const first, last = 32768, 60999
	for {
		h.portsUsed++
		port := uint16(first + h.portsUsed%(last-first))
		if h.listenerAt(endpoint{ip: netip.IPv4Unspecified(), port: port}) == nil {
			return port
		}
	}
}
