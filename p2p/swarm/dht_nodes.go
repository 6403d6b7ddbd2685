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
)

const (
	maxSavedNodes = 100 // nodes of mainline DHT
	// maxNodesFile is more than so many nodes and a long list to begin by take, in bytes.
	maxNodesFile      = 64 << 10
	saveNodesInterval = 15 * time.Minute
	// savedNodesHeadStart is how long the remembered nodes have for an answer before others are
	// asked too.
	savedNodesHeadStart = 10 * time.Second
)

// A mainlineBootstrap is whom the DHT is entered by: nodes of the last run, which are kept in a
// file, so that the public routers are asked at the first start only. The file has a line of
// the places that the DHT was entered by first, none for the usual routers, and one for each
// node:
//
//	by router.example:6881
//	198.51.100.7:6881
//	[2001:db8::7]:51413
//
// Nodes found by other places than those of now are of another DHT, perhaps, and not asked.
type mainlineBootstrap struct {
	file    string // empty: nothing is remembered
	routers []string
	nodes   []netip.AddrPort
	opened  time.Time

	mu sync.Mutex // held while the file is written
}

// newMainlineBootstrap reads the file. One that is not there, or damaged, has no nodes in it.
func newMainlineBootstrap(file string, places []string) *mainlineBootstrap {
	s := &mainlineBootstrap{file: file, routers: places, opened: time.Now()}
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

// parseNodes reads what it can of a file that may be damaged.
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

// addrs are those to begin by. The library asks for them while it knows nobody.
func (s *mainlineBootstrap) addrs() ([]dht.Addr, error) {
	var out []dht.Addr
	for _, n := range s.nodes {
		out = append(out, dht.NewAddr(net.UDPAddrFromAddrPort(n)))
	}
	if len(out) > 0 && time.Since(s.opened) < savedNodesHeadStart {
		return out, nil
	}
	places := s.routers
	if len(places) == 0 {
		places = dht.DefaultGlobalBootstrapHostPorts
	}
	routers, err := dht.ResolveHostPorts(places)
	if len(out) > 0 {
		err = nil
	}
	return append(out, routers...), err
}

// pingSaved asks the remembered nodes for a sign of life, all at once: those that give one are
// the table to start with.
func (s *mainlineBootstrap) pingSaved(server *dht.Server) {
	var wg sync.WaitGroup
	for _, n := range s.nodes {
		wg.Go(func() { server.Ping(net.UDPAddrFromAddrPort(n)) })
	}
	wg.Wait() // no longer than one answer may take
}

// save writes some of the nodes that answer now.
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
