package main

import (
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// A Scenario holds the parameters of a simulation. Rates are in bytes per second, and sizes in bytes.
type Scenario struct {
	Nodes   int
	Size    int64
	Piece   int64
	Chunk   int64   // size of one request
	Source  float64 // upload rate of the seeder
	Uplinks []float64
	// RoundTrip is the round-trip time between any two nodes.
	RoundTrip time.Duration
	// Depth is the maximum number of requests in flight on each connection.
	Depth int
	// Super enables super-seeding, as implemented by package superseed. Otherwise the seeder announces all pieces to
	// all peers.
	Super bool
	// Whole makes an uploader finish a piece on one connection before it serves the next. Otherwise it switches
	// connections after each chunk.
	Whole bool
	// Verify is how long a piece takes from its last byte to its announcement.
	Verify time.Duration
	// Arrivals is the period over which the nodes join at an even rate. Zero means all at once.
	Arrivals time.Duration
	// Frozen is the fraction of nodes that stop responding after a third of the ideal time. Liars is the fraction that
	// announce all pieces and send corrupt data until they are detected.
	Frozen, Liars float64
	Seed          uint64
}

const (
	// The target and maximum number of connections per node, as in package p2p/swarm.
	wantConns = 30
	maxConns  = 50
	// stealGrace is the age at which a request may move to an idle link, and nudgeInterval is how often a node checks
	// for stalls. Both model package p2p/swarm.
	stealGrace    = 300 * time.Millisecond
	nudgeInterval = 200 * time.Millisecond
	// maxSimTime limits the virtual time of a simulation.
	maxSimTime = time.Hour
)

// DefaultScenario returns the settings that were also benchmarked with real nodes: a 256 MiB image in 1 MiB pieces,
// and 50 MB/s of upload per node.
func DefaultScenario(nodes int) Scenario {
	return Scenario{
		Nodes: nodes, Size: 256 << 20, Piece: 1 << 20, Chunk: 256 << 10, Source: 50e6, Uplinks: []float64{50e6},
		Depth: 4, Super: true, Verify: 2 * time.Millisecond, Seed: 1,
	}
}

// Ideal returns the theoretical minimum time for all nodes to download the image.
func (s Scenario) Ideal() time.Duration {
	sum := s.Source
	for i := range s.Nodes {
		sum += s.Uplinks[i%len(s.Uplinks)]
	}
	return time.Duration(float64(s.Size) / min(s.Source, sum/float64(s.Nodes)) * 1e9)
}

// node is a simulated peer. Node 0 is the seeder.
type node struct {
	up     float64
	have   []uint64 // bitset of verified pieces
	shown  []uint64 // bitset of pieces announced to peers
	full   []uint64 // bitset of pieces whose chunks are all received or requested
	avail  []int16  // for each piece, the number of peers that announced it
	perm   []uint16 // random tie-breaker between equally rare pieces
	got    []uint64 // for each piece, a bitset of the chunks received
	asked  []uint64 // for each piece, a bitset of the chunks requested
	bad    map[int32][]int32
	count  int
	in     []int32 // indexes of the links on which the node downloads
	out    []int32 // indexes of the links on which the node uploads
	ready  []int32 // round-robin queue of upload links with pending requests
	busy   bool
	joined time.Duration
	done   time.Duration // completion time; 0 while downloading
	last   time.Duration // when the last chunk arrived

	frozen, liar           bool
	sent, received, wasted int64
}

// link is one direction of a connection.
type link struct {
	up, down int32
	reqs     []request // requests in flight
	queue    []request // requests queued at the uploader
	queued   bool
	dead     bool
	shown    []uint64 // pieces announced on this link; only for the seeder's links
	visitor  *superseed.Visitor
	piece    int32         // piece of the last chunk sent
	useful   time.Duration // when the last useful chunk arrived
}

type request struct {
	piece, chunk int32
	at           time.Duration
}

func (r request) same(o request) bool { return r.piece == o.piece && r.chunk == o.chunk }

// simulation holds the state of one run of a Scenario.
type simulation struct {
	Scenario
	pieces, words int
	now           time.Duration
	events        heap
	nodes         []node
	links         []link
	seeder        *superseed.Seeder
	waiting       []int32 // nodes queued for a connection to the seeder
	visitors      int
	left          int // healthy nodes that are still downloading
	random        *rand.Rand
	picked        []candidate
}

func newSimulation(s Scenario) *simulation {
	w := &simulation{Scenario: s, random: rand.New(rand.NewPCG(s.Seed, 17))}
	w.pieces = int((s.Size + s.Piece - 1) / s.Piece)
	w.words = (w.pieces + 63) / 64
	w.nodes = make([]node, s.Nodes+1)
	for i := range w.nodes {
		n := &w.nodes[i]
		n.shown, n.have = make([]uint64, w.words), make([]uint64, w.words)
		if i == 0 {
			n.up = s.Source
			w.fill(n.have)
			continue
		}
		n.up = s.Uplinks[(i-1)%len(s.Uplinks)]
		n.full = make([]uint64, w.words)
		n.avail, n.perm = make([]int16, w.pieces), make([]uint16, w.pieces)
		n.got, n.asked = make([]uint64, w.pieces), make([]uint64, w.pieces)
		for p, q := range w.random.Perm(w.pieces) {
			n.perm[p] = uint16(q)
		}
		n.joined = s.Arrivals * time.Duration(i-1) / time.Duration(max(s.Nodes, 1))
	}
	w.seeder = superseed.New(superseed.Shape{Pieces: w.pieces, PieceLength: s.Piece, Size: s.Size}, w.random.IntN(w.pieces))
	w.assignFaults()
	w.connect()
	return w
}

// assignFaults randomly chooses the nodes that will freeze and the nodes that send corrupt data.
func (w *simulation) assignFaults() {
	order := w.random.Perm(w.Nodes)
	frozen, liars := int(w.Frozen*float64(w.Nodes)), int(w.Liars*float64(w.Nodes))
	for k, i := range order {
		n := &w.nodes[i+1]
		switch {
		case k < frozen:
			w.push(event{at: w.Ideal() / 3, kind: freezes, a: int32(i + 1)})
		case k < frozen+liars:
			n.liar = true
			w.fill(n.have)
			w.fill(n.shown)
		default:
			w.left++
		}
	}
}

// connect schedules each node's arrival, and its connections to random peers that have joined by then.
func (w *simulation) connect() {
	type pair struct{ a, b int32 }
	known := map[pair]bool{}
	degree := make([]int, w.Nodes+1)
	for i := 1; i <= w.Nodes; i++ {
		there := i // with staggered arrivals, only earlier nodes exist
		if w.Arrivals == 0 {
			there = w.Nodes
		}
		for range 20 * wantConns {
			j := 1 + w.random.IntN(there)
			p := pair{int32(min(i, j)), int32(max(i, j))}
			if degree[i] >= min(wantConns, w.Nodes-1) {
				break
			}
			if i == j || degree[j] >= maxConns || known[p] {
				continue
			}
			known[p] = true
			degree[i]++
			degree[j]++
			w.push(event{at: max(w.nodes[i].joined, w.nodes[j].joined), kind: connects, a: p.a, b: p.b})
		}
		w.push(event{at: w.nodes[i].joined, kind: arrives, a: int32(i)})
	}
}

func (w *simulation) fill(set []uint64) {
	for p := range w.pieces {
		set[p/64] |= 1 << (p % 64)
	}
}

func has(set []uint64, p int32) bool { return set[p/64]&(1<<(p%64)) != 0 }

func count(set []uint64) int {
	n := 0
	for _, x := range set {
		n += bits.OnesCount64(x)
	}
	return n
}

func (w *simulation) length(piece int32) int64 {
	return min(w.Piece, w.Size-int64(piece)*w.Piece)
}

func (w *simulation) chunks(piece int32) int32 {
	return int32((w.length(piece) + w.Chunk - 1) / w.Chunk)
}

func (w *simulation) chunkLength(r request) int64 {
	return min(w.Chunk, w.length(r.piece)-int64(r.chunk)*w.Chunk)
}

func (w *simulation) clock() time.Time { return time.Unix(0, int64(w.now)) }

// Result holds the outcome of a simulation.
type Result struct {
	Scenario
	Times  []time.Duration // sorted download times, from each node's arrival
	Last   time.Duration   // when the last node finished
	Copies float64         // bytes sent by the seeder, in multiples of Size
	Wasted float64         // fraction of received bytes that were discarded
	Sent   int64           // bytes sent by all nodes
	Got    int64           // bytes received by all nodes
	Events int
}

// Ratio returns the q-quantile of the download times, divided by the ideal time.
func (r Result) Ratio(q float64) float64 {
	i := min(int(q*float64(len(r.Times))), len(r.Times)-1)
	return float64(r.Times[i]) / float64(r.Ideal())
}

// Simulate runs a scenario to its end.
func Simulate(s Scenario) (Result, error) { return newSimulation(s).run() }

// drain delivers the chunks that are still in flight.
func (w *simulation) drain() {
	for _, e := range w.events {
		if e.kind == delivers {
			w.now = max(w.now, e.at)
			w.deliver(e.a, request{piece: e.piece, chunk: e.chunk})
		}
	}
}

func (w *simulation) run() (Result, error) {
	s := w.Scenario
	w.push(event{kind: ticks})
	n := 0
	for ; w.left > 0; n++ {
		e, ok := w.events.pop()
		if !ok || e.at > maxSimTime {
			return Result{}, fmt.Errorf("%d of %d nodes are not done at %s", w.left, s.Nodes, w.now)
		}
		w.now = e.at
		w.handle(e)
	}
	r := Result{Scenario: s, Events: n}
	for i := range w.nodes {
		nd := &w.nodes[i]
		r.Sent += nd.sent
		r.Got += nd.received
		r.Wasted += float64(nd.wasted)
		if i > 0 && nd.done > 0 {
			r.Times = append(r.Times, nd.done-nd.joined)
			r.Last = max(r.Last, nd.done)
		}
	}
	slices.Sort(r.Times)
	r.Copies = float64(w.nodes[0].sent) / float64(s.Size)
	r.Wasted /= float64(r.Got)
	return r, nil
}

// Validate returns an error if the scenario's parameters are out of range or inconsistent.
func (s Scenario) Validate() error {
	switch {
	case s.Size < 1 || s.Piece < 1 || s.Chunk < 1 || s.Chunk > s.Piece || (s.Piece+s.Chunk-1)/s.Chunk > 63:
		return errors.New("size, piece and chunk are inconsistent: a piece has 1 to 63 chunks")
	case (s.Size+s.Piece-1)/s.Piece > 1<<16:
		return errors.New("more than 65536 pieces")
	case s.Source <= 0 || s.Depth < 1 || s.RoundTrip < 0 || s.Arrivals < 0:
		return errors.New("source and depth must be positive, times not negative")
	case s.Frozen < 0 || s.Liars < 0 || s.Frozen+s.Liars >= 1:
		return errors.New("frozen and liars are shares of the nodes, and some must be left")
	}
	return nil
}
