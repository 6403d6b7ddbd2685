package testnet

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node"
)

// Net is a network of nodes in this process.
type Net struct {
	t         testing.TB
	configure func(i int, cfg *node.Config)

	mu    sync.Mutex
	nodes []*Node
	dir   string

	backups int // number of backups taken
}

// New makes a network of n nodes that are not started yet. They are closed at
// the end of the test.
func New(t testing.TB, n int) *Net {
	t.Helper()
	net := &Net{t: t, configure: func(int, *node.Config) {}, dir: shortTempDir(t)}
	for range n {
		net.newNode()
	}
	return net
}

// Configure sets a function that adjusts each node's configuration before it starts. It also applies to nodes added
// later.
func (n *Net) Configure(f func(i int, cfg *node.Config)) *Net {
	n.configure = f
	return n
}

func (n *Net) newNode() *Node {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := len(n.nodes)
	name := fmt.Sprintf("node %d", i)
	book := newLogBuffer(n.t, name)
	nd := &Node{
		t: n.t, net: n, index: i, logBuf: book,
		home: filepath.Join(n.dir, fmt.Sprintf("n%d", i)),
		log:  slog.New(slog.NewTextHandler(book, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
	n.nodes = append(n.nodes, nd)
	n.t.Cleanup(nd.cleanup)
	return nd
}

// Start starts the nodes, several at a time.
func (n *Net) Start() *Net {
	n.t.Helper()
	var wg sync.WaitGroup
	errs := make([]error, len(n.nodes))
	slots := make(chan struct{}, 4)
	for i, nd := range n.nodes {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			errs[i] = nd.open()
		})
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			n.t.Fatalf("starting node %d: %v", i, err)
		}
	}
	return n
}

// Neighbours is the number of preceding nodes that [Net.Connect] connects each node to.
const Neighbours = 4

// Connect connects each node to the previous four. Up to five nodes form a full mesh; with more, messages need several
// hops.
func (n *Net) Connect() *Net {
	n.t.Helper()
	for i, nd := range n.nodes {
		for j := max(0, i-Neighbours); j < i; j++ {
			nd.Connect(n.nodes[j])
		}
	}
	return n
}

// AwaitPeers waits until every node that runs is connected to k members of the
// network.
func (n *Net) AwaitPeers(k int) *Net {
	n.t.Helper()
	for _, nd := range n.nodes {
		if nd.running() {
			nd.AwaitPeers(k)
		}
	}
	return n
}

// Node returns the node with index i.
func (n *Net) Node(i int) *Node { return n.nodes[i] }

// Nodes returns all nodes of the network.
func (n *Net) Nodes() []*Node { return n.nodes }

// Add starts a new node and connects it to the given nodes.
func (n *Net) Add(neighbours ...*Node) *Node {
	n.t.Helper()
	nd := n.newNode()
	nd.Start()
	for _, other := range neighbours {
		nd.Connect(other)
	}
	return nd
}

// partitionDuration is how long Cut blocks a peer, which is longer than any test runs.
const partitionDuration = 24 * time.Hour

// Cut closes all connections between a and b, and blocks new ones.
func (n *Net) Cut(a, b *Node) {
	a.Node.Primary().Host.Block(b.ID(), partitionDuration)
	b.Node.Primary().Host.Block(a.ID(), partitionDuration)
}

// CutPeer makes a disconnect and block the peer p.
func (n *Net) CutPeer(a *Node, p peer.ID) { a.Node.Primary().Host.Block(p, partitionDuration) }

// Heal undoes Cut and reconnects a and b.
func (n *Net) Heal(a, b *Node) {
	n.t.Helper()
	a.Node.Primary().Host.Block(b.ID(), 0)
	b.Node.Primary().Host.Block(a.ID(), 0)
	a.Connect(b)
}

// shortTempDir returns a temporary directory whose path is short enough for Unix sockets (108 bytes), which t.TempDir
// does not guarantee.
func shortTempDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "dc")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Errorf("removing the test's directory: %v", err)
		}
	})
	return dir
}
