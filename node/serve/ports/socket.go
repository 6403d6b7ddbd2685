// Package ports tests whether a node can bind its listen addresses, and finds other ports for a second node on the
// same machine.
//
// A move replaces the configured port of one setting. The file ports.json in the data directory lists the moves:
//
//	[{"setting":"registry","from":5000,"to":17342}]
//
// A default port moves whichever program holds it. Other ports move only if another node holds them. The new node
// probes the ports of registry, mirror, API and peers. If a node answers there, the other ports in use count as that
// node's.
package ports

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/api"
)

// ServedMirror is the mirror's default address on a node that serves other machines.
const ServedMirror = "127.0.0.1:5005"

// A Listener is one listen address of a node.
type Listener struct {
	Setting string // the name of its flag
	Addr    string // HOST:PORT or a multiaddr; empty if the listener is off
}

// A socket is a parsed Listener.
type socket struct {
	network, host string // as for net.Listen
	port          int
}

// socket parses l. The result is zero if l is off, or is a multiaddr of another kind than TCP or UDP over IP.
func (l Listener) socket() (s socket, err error) {
	var port string
	switch part := strings.Split(l.Addr, "/"); {
	case part[0] != "":
		if s.network = "tcp"; l.Setting == "mainline-listen" {
			s.network = "udp"
		}
		if s.host, port, err = net.SplitHostPort(l.Addr); err != nil {
			return socket{}, err
		}
	case len(part) >= 5 && (part[1] == "ip4" || part[1] == "ip6") && (part[3] == "tcp" || part[3] == "udp"):
		s.network, s.host, port = part[3]+part[1][2:], part[2], part[4]
	default:
		return socket{}, nil
	}
	s.port, err = net.LookupPort(s.network, port)
	return s, err
}

// port returns l's port, or 0 if it has no fixed one.
func (l Listener) port() int {
	s, _ := l.socket() // Check reports the error
	return s.port
}

// withPort returns l, which must have a fixed port, with another one.
func (l Listener) withPort(port int) Listener {
	if part := strings.Split(l.Addr, "/"); part[0] == "" {
		part[4] = strconv.Itoa(port)
		l.Addr = strings.Join(part, "/")
	} else {
		l.Addr = l.Addr[:strings.LastIndexByte(l.Addr, ':')+1] + strconv.Itoa(port)
	}
	return l
}

func (s socket) addr() string { return net.JoinHostPort(s.host, strconv.Itoa(s.port)) }
func (s socket) isUDP() bool  { return strings.HasPrefix(s.network, "udp") }

// ip returns the address that s binds. It is unspecified for all interfaces, and nil if the host does not resolve.
func (s socket) ip() net.IP {
	if s.host == "" {
		return net.IPv4zero
	}
	a, err := net.ResolveIPAddr("ip", s.host)
	if err != nil {
		return nil
	}
	return a.IP
}

// covers reports whether binding s also occupies the address of other.
func (s socket) covers(other socket) bool {
	if s.port == 0 || s.port != other.port || s.isUDP() != other.isUDP() {
		return false
	}
	ip, otherIP := s.ip(), other.ip()
	dualStack := s.network == "tcp" || s.network == "udp"
	return ip.Equal(otherIP) || (ip.IsUnspecified() && (dualStack || (ip.To4() == nil) == (otherIP.To4() == nil)))
}

func (l Listener) overlaps(other Listener) bool {
	a, _ := l.socket()
	b, _ := other.socket()
	return a.covers(b) || b.covers(a)
}

// try binds and releases l. If the caller's own listeners, held, occupy the port, it tests only the host.
func (l Listener) try(stack sockets.Stack, held []Listener) error {
	s, err := l.socket()
	if err != nil || s.network == "" {
		return err
	}
	if slices.ContainsFunc(held, l.overlaps) {
		s.port = 0
	}
	var bound io.Closer
	if s.isUDP() {
		bound, err = sockets.OrSystem(stack).ListenPacket(s.network, s.addr())
	} else {
		bound, err = sockets.OrSystem(stack).Listen(net.ListenConfig{}, s.network, s.addr())
	}
	if err == nil {
		return bound.Close()
	}
	noIPv6 := errors.Is(err, syscall.EAFNOSUPPORT) || errors.Is(err, syscall.EADDRNOTAVAIL)
	if noIPv6 && strings.HasPrefix(l.Addr, "/ip6/::/") {
		return nil // the node skips this address
	}
	return err
}

// Check returns an error for each listener that could not be bound once those in held are closed.
func Check(stack sockets.Stack, listeners, held []Listener) error {
	var errs []error
	for i, l := range listeners {
		if j := slices.IndexFunc(listeners[:i], l.overlaps); j >= 0 {
			errs = append(errs, fmt.Errorf("%s and %s both listen on port %d", listeners[j].Setting, l.Setting, l.port()))
		} else if err := l.try(stack, held); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", l.Setting, err))
		}
	}
	return errors.Join(errs...)
}

// ListenersAt returns the addresses in a, each with the name of its setting.
func ListenersAt(a api.Addresses) []Listener {
	all := []Listener{
		{Setting: "registry", Addr: a.Registry},
		{Setting: "mirror", Addr: a.Mirror},
		{Setting: "api", Addr: a.API},
		{Setting: "metrics", Addr: a.Metrics},
		{Setting: "events", Addr: a.Events},
		{Setting: "bittorrent", Addr: a.BitTorrent},
	}
	for _, addr := range a.Peer {
		all = append(all, Listener{Setting: "peer", Addr: addr})
	}
	return all
}
