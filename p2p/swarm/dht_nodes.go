package swarm

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/anacrolix/dht/v2"
	"github.com/anacrolix/dht/v2/int160"
)

const (
	maxSavedNodes = 100 // most mainline DHT nodes saved for the next start
	// maxNodesFile limits the bytes read from the nodes file. It fits maxSavedNodes and a long router list.
	maxNodesFile      = 64 << 10
	saveNodesInterval = 15 * time.Minute
	// savedNodesHeadStart is how long only saved nodes are tried before the bootstrap routers are added.
	savedNodesHeadStart = 10 * time.Second
)

// A mainlineBootstrap supplies the DHT's starting nodes. It saves nodes to a file, so that the public routers are
// needed only at the first start. The first line lists the configured routers (none for the defaults), and each
// further line is a node:
//
//	by router.example:6881
//	198.51.100.7:6881
//	[2001:db8::7]:51413
//
// If the configured routers have changed, the saved nodes are ignored, because they may belong to another DHT.
type mainlineBootstrap struct {
	file    string // path of the file of saved DHT nodes; "" disables saving
	routers []string
	nodes   []netip.AddrPort
	opened  time.Time

	mu sync.Mutex // held while the file is written
}

// newMainlineBootstrap loads the saved nodes. A missing or corrupt file yields none.
func newMainlineBootstrap(file string, hosts []string) *mainlineBootstrap {
	s := &mainlineBootstrap{file: file, routers: hosts, opened: time.Now()}
	if f, err := os.Open(file); err == nil {
		b, _ := io.ReadAll(io.LimitReader(f, maxNodesFile))
		s.nodes = parseNodes(b, s.by())
		_ = f.Close()
	}
	return s
}

func (s *mainlineBootstrap) by() string {
	return strings.Join(append([]string{"by"}, s.routers...), " ")
}

// parseNodes returns the valid addresses in b, a file of saved DHT nodes. The argument by is the expected first line,
// which names the bootstrap routers. If the first line differs, the result is nil.
func parseNodes(b []byte, by string) []netip.AddrPort {
	first, rest, _ := strings.Cut(string(b), "\n")
	if first != by {
		return nil
	}
	var out []netip.AddrPort
	for line := range strings.Lines(rest) {
		at, err := netip.ParseAddrPort(strings.TrimSpace(line))
		if err == nil && at.Port() != 0 && at.Addr().Zone() == "" && !at.Addr().IsUnspecified() && len(out) < maxSavedNodes {
			out = append(out, at)
		}
	}
	return out
}

// addrs returns the DHT's starting nodes. The DHT library calls it while its routing table is empty.
func (s *mainlineBootstrap) addrs(server *dht.Server, names *routerResolver) []dht.Addr {
	var out []dht.Addr
	for _, n := range s.nodes {
		out = append(out, dht.NewAddr(net.UDPAddrFromAddrPort(n)))
	}
	if len(out) > 0 && time.Since(s.opened) < savedNodesHeadStart {
		return out
	}
	hosts := s.hosts()
	if len(hosts) == 1 {
		return append(out, names.resolve(hosts[0])...)
	}
	return append(out, liveRouters(hosts, names.resolve, func(a dht.Addr) bool {
		return server.FindNode(a, int160.FromByteArray(server.ID()), dht.QueryRateLimiting{}).Err == nil
	})...)
}

// hosts returns the configured routers, or else the public ones.
func (s *mainlineBootstrap) hosts() []string {
	if len(s.routers) == 0 {
		return dht.DefaultGlobalBootstrapHostPorts
	}
	return s.routers
}

// pingSaved pings all saved nodes concurrently, so that live nodes enter the routing table.
func (s *mainlineBootstrap) pingSaved(server *dht.Server) {
	var wg sync.WaitGroup
	for _, n := range s.nodes {
		wg.Go(func() { server.Ping(net.UDPAddrFromAddrPort(n)) })
	}
	wg.Wait() // bounded by the query timeout
}

// save writes a random sample of the routing table to the nodes file.
func (s *mainlineBootstrap) save(server *dht.Server) error {
	nodes := server.Nodes()
	if s.file == "" || len(nodes) == 0 {
		return nil
	}
	rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	text := s.by() + "\n"
	for _, n := range nodes[:min(len(nodes), maxSavedNodes)] {
		text += n.Addr.String() + "\n"
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := os.WriteFile(s.file+".new", []byte(text), 0o600); err != nil {
		return fmt.Errorf("remembering nodes of mainline DHT: %w", err)
	}
	if err := os.Rename(s.file+".new", s.file); err != nil {
		return fmt.Errorf("remembering nodes of mainline DHT: %w", err)
	}
	return nil
}
