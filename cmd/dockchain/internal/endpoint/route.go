package endpoint

import (
	"crypto/x509"
	"net"
)

// A Route is the endpoint at which a client asks a node, and what is needed to repair it.
type Route struct {
	Endpoint
	Client string // such as docker or k3s
	Source string // where the endpoint is configured, usually a file
	// Mirror is true for an entry of Docker's registry-mirrors, and Classic for Docker's classic image store.
	Mirror, Classic bool
	// These are a daemon's proxy settings, where they are known.
	HTTPProxy, HTTPSProxy, NoProxy string

	Setup  string // the command that sets the client up again, with the same registries and --strict
	Undo   string // the command that undoes the setup
	Reload string // how the client loads a new setup; empty if it does so at each pull
	// Trust says how to make the client trust the CA in CAFile. It is empty if Setup does that with --ca.
	Trust string

	// Coverage is that of all the client's routes. It is nil if it is unknown, and after setup --strict.
	Coverage *Coverage

	// Obstacle, if set, is why connecting would prove nothing. The endpoint may then be empty.
	Obstacle *Obstacle
}

// CAFile is the placeholder for the file of a node's certificate authority.
const CAFile = "CA_FILE"

// An Obstacle keeps a client from using a node, or this process from finding out.
type Obstacle struct {
	Cause, Fix string
	Unchecked  bool // the client may well work
}

// Unreadable returns the obstacle for a permission error.
func Unreadable(err error) *Obstacle {
	return &Obstacle{Cause: err.Error(), Fix: "sudo dockchain doctor", Unchecked: true}
}

// SetupWith returns the instructions for setting the client up again. Each flag starts with a space.
func (r Route) SetupWith(flags string) string {
	if r.Reload == "" {
		return r.Setup + flags
	}
	return r.Setup + flags + "; then " + r.Reload
}

// Same reports whether two host:port addresses are equal. Localhost, loopback and wildcard hosts count as one.
func Same(a, b string) bool {
	hostA, portA, errA := net.SplitHostPort(a)
	hostB, portB, errB := net.SplitHostPort(b)
	return errA == nil && errB == nil && portA == portB && (hostA == hostB || (isLocal(hostA) && isLocal(hostB)))
}

func isLocal(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
}

// Covered returns addr, or another name for that loopback address, such that c is valid for it. Otherwise it returns "".
func Covered(addr string, c *x509.Certificate) string {
	host, port, _ := net.SplitHostPort(addr)
	for _, name := range []string{host, "localhost", "127.0.0.1"} {
		if other := net.JoinHostPort(name, port); Same(addr, other) && c.VerifyHostname(name) == nil {
			return other
		}
	}
	return ""
}

// AddressFlags returns the flags of "dockchain setup" for a node on another machine.
func (r Route) AddressFlags(addr string, useTLS bool) string {
	host, _, _ := net.SplitHostPort(addr)
	switch {
	case r.Classic && useTLS:
		return " --mirror " + addr
	case r.Classic:
		return " --node " + host + " --mirror " + addr
	case useTLS:
		return " --registry " + addr
	}
	return " --node " + addr
}
