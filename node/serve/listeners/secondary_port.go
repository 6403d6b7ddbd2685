package listeners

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

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/store/damage"
)

const (
	portFile = "port"
	// firstSecondaryPort is the first peer port tried when the node joins an additional network.
	firstSecondaryPort = 4750
	// maxPortAttempts limits the ports tried in search of a free one. It is four times the number of additional
	// networks that a node may join.
	maxPortAttempts = 128
)

// SecondaryPort returns the port on which the node listens for peers of an additional network that it has joined. home
// is that network's data directory, where the port is saved.
func SecondaryPort(home string) (int, error) {
	b, err := os.ReadFile(filepath.Join(home, portFile))
	if err != nil {
		return 0, err
	}
	port, err := strconv.ParseUint(strings.TrimSpace(string(b)), 10, 16)
	if err != nil {
		return 0, &damage.Error{
			Path:  filepath.Join(home, portFile),
			Cause: errors.New("it does not hold a port"),
			Fix:   "write the network's port into it, or delete it to get a new port",
		}
	}
	return int(port), nil
}

// SecondaryAddrs returns the listen addresses for the additional network whose data directory is home. The parameter
// first holds the main network's multiaddrs; the result differs only in the port. The initial call picks a free port
// that is not in taken, and saves it because invitations contain it.
func SecondaryAddrs(stack sockets.Stack, home string, first []string, taken []int) ([]string, error) {
	port, err := SecondaryPort(home)
	if errors.Is(err, fs.ErrNotExist) {
		anyPort := slices.ContainsFunc(first, func(addr string) bool { return WithPort(addr, 0) == addr })
		if port, err = freePort(sockets.OrSystem(stack), anyPort, taken); err == nil {
			err = durable.Write(filepath.Join(home, portFile), fmt.Appendln(nil, port), 0o600)
		}
	}
	peer := make([]string, 0, len(first))
	for _, addr := range first {
		if addr = WithPort(addr, port); !slices.Contains(peer, addr) {
			peer = append(peer, addr)
		}
	}
	return peer, err
}

// WithPort replaces the TCP or UDP port in multiaddr.
func WithPort(multiaddr string, port int) string {
	parts := strings.Split(multiaddr, "/")
	for i := 1; i < len(parts); i++ {
		if parts[i-1] == "tcp" || parts[i-1] == "udp" {
			parts[i] = strconv.Itoa(port)
		}
	}
	return strings.Join(parts, "/")
}

// freePort returns a port that is free for TCP and UDP and is not in taken. It tries random ports if anyPort is set,
// and consecutive ones otherwise. It avoids the ephemeral range, where an outgoing connection might occupy the port
// when the node restarts.
func freePort(stack sockets.Stack, anyPort bool, taken []int) (port int, err error) {
	for next := firstSecondaryPort; next < firstSecondaryPort+maxPortAttempts; next++ {
		if port = next; anyPort {
			port = 10_000 + rand.N(20_000)
		}
		if err = tryPort(stack, port); err == nil && !slices.Contains(taken, port) {
			return port, nil
		}
	}
	return 0, fmt.Errorf("finding a free port: %w", err)
}

func tryPort(stack sockets.Stack, port int) error {
	addr := ":" + strconv.Itoa(port)
	tcp, err := stack.Listen(net.ListenConfig{}, "tcp", addr)
	if err != nil {
		return err
	}
	defer tcp.Close()
	udp, err := stack.ListenPacket("udp", addr)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	if err != nil {
		return err
	}
	return udp.Close()
}
