package node

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const (
	portFile = "port"
	// firstSecondaryPort is where the search for a new network's port begins.
	firstSecondaryPort = 4750
)

// takenPorts are those of the other networks, which may not listen yet.
func (f *secondaries) takenPorts() (ports []int) {
	names, _ := secondaryNames(f.primary.cfg.Home) // at worst a port is tried in vain
	for _, name := range names {
		if port, err := readPort(FurtherHome(f.primary.cfg.Home, name)); err == nil {
			ports = append(ports, port)
		}
	}
	return ports
}

func readPort(home string) (int, error) {
	b, err := os.ReadFile(filepath.Join(home, portFile))
	if err != nil {
		return 0, err
	}
	port, err := strconv.ParseUint(strings.TrimSpace(string(b)), 10, 16)
	if err != nil {
		return 0, fmt.Errorf("%s does not hold a port: %w", filepath.Join(home, portFile), err)
	}
	return int(port), nil
}

// secondaryListenAddrs are the first network's listeners with another port. That stays, because invitations name it.
func secondaryListenAddrs(home string, first []string, taken []int) ([]string, error) {
	port, err := readPort(home)
	if errors.Is(err, fs.ErrNotExist) {
		anyPort := slices.ContainsFunc(first, func(addr string) bool { return withPort(addr, 0) == addr })
		if port, err = freePort(anyPort, taken); err == nil {
			err = writeFileSynced(filepath.Join(home, portFile), fmt.Appendln(nil, port))
		}
	}
	peer := make([]string, 0, len(first))
	for _, addr := range first {
		if addr = withPort(addr, port); !slices.Contains(peer, addr) {
			peer = append(peer, addr)
		}
	}
	return peer, err
}

func withPort(multiaddr string, port int) string {
	parts := strings.Split(multiaddr, "/")
	for i := 1; i < len(parts); i++ {
		if parts[i-1] == "tcp" || parts[i-1] == "udp" {
			parts[i] = strconv.Itoa(port)
		}
	}
	return strings.Join(parts, "/")
}

// freePort finds one that is free for TCP and UDP. Any port is still below those that systems give to outgoing
// connections, one of which could have it at the next start.
func freePort(anyPort bool, taken []int) (port int, err error) {
	for next := firstSecondaryPort; next < firstSecondaryPort+4*maxSecondaries; next++ {
		if port = next; anyPort {
			port = 10_000 + rand.N(20_000)
		}
		if err = tryPort(port); err == nil && !slices.Contains(taken, port) {
			return port, nil
		}
	}
	return 0, fmt.Errorf("finding a free port: %w", err)
}

func tryPort(port int) error {
	tcp, err := net.ListenTCP("tcp", &net.TCPAddr{Port: port})
	if err != nil {
		return err
	}
	defer tcp.Close()
	udp, err := net.ListenUDP("udp", &net.UDPAddr{Port: port})
	if err != nil {
		return err
	}
	return udp.Close()
}
