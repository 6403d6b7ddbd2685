package site

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// simulation is some neighbours on one machine, without a network, and a registry.
type simulation struct {
	t    *testing.T
	rand func(n int) int
	data []byte
	blob image.Descriptor
	all  map[peer.ID]*simulatedNode

	sparse    bool                 // only nodes that have had a handshake are connected
	readDelay time.Duration        // added to each read from the registry
	onRead    func(*simulatedNode) // called after each such read, under mu; may be nil
	requests  atomic.Int64

	mu     sync.Mutex
	copied int            // bytes that the registry gave
	asked  int            // by how many nodes
	brings *simulatedNode // the last who asked
}

// simulatedNode is a neighbour. It is the network of its own site.
type simulatedNode struct {
	peers.Network // nil: only what follows is asked of it

	id   peer.ID
	v    *simulation
	site *Site

	idle     bool // it takes no part in the rollout
	terms    Terms
	ops      []peers.Operation
	cards    sync.Map     // the peers whose addresses it has
	uploaded atomic.Int64 // bytes

	away context.Context // over when it is gone
	kill context.CancelFunc

	stopped chan struct{} // closed: it does nothing any more, and its connections stay
	stop    func()
	road    func(net.Conn) net.Conn // that it takes from others by; nil: a plain pipe

	// What a bad one does in place of answering.
	answer func(ctx context.Context, op string, req []byte) ([]byte, error)
	give   func(c net.Conn)
}

var errGone = errors.New("it is gone")

// unknownOpError is the response of a release that lacks an operation.
type unknownOpError struct{}

func (unknownOpError) Error() string { return "unknown operation" }
func (unknownOpError) Refusal()      {}

func newSimulation(t *testing.T, seed uint64, n, size int) *simulation {
	r, mu := rand.New(rand.NewPCG(seed, 1)), sync.Mutex{}
	v := &simulation{t: t, all: map[peer.ID]*simulatedNode{}, data: make([]byte, size), rand: func(n int) int {
		mu.Lock()
		defer mu.Unlock()
		return r.IntN(n)
	}}
	for i := range v.data {
		v.data[i] = byte(r.Uint32())
	}
	v.blob = image.Descriptor{Digest: digest.FromBytes(v.data), Size: int64(size)}
	for i := range n {
		store, err := blobs.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		m := &simulatedNode{id: peer.ID(fmt.Sprintf("\x00\x07peer%03d", i)), v: v, terms: termsWith(nil)}
		m.away, m.kill = context.WithCancel(t.Context())
		m.stopped = make(chan struct{})
		m.stop = sync.OnceFunc(func() { close(m.stopped) })
		log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})).With("me", m.id)
		m.site, err = New(Config{}, Deps{
			Net: m, SiteNetwork: m, Blobs: store, Layers: contentstore.NewOverlay("", store, nil, nil),
			Transfers: newTransfers(), Pulled: &pulled.Index{}, Ledger: ledger.New(ledger.NewMem(), "test"),
		}, log)
		if err != nil {
			t.Fatal(err)
		}
		m.ops = m.site.Operations()
		v.all[m.id] = m
	}
	return v
}

// some waits for up to so long.
func (v *simulation) some(d time.Duration) { time.Sleep(time.Duration(v.rand(int(d)))) }

func (*simulatedNode) IsOnline() bool { return true }

func (m *simulatedNode) ID() peer.ID           { return m.id }
func (m *simulatedNode) IsNear(peer.ID) bool   { return !m.v.sparse }
func (m *simulatedNode) IsNamed(peer.ID) bool  { return false }
func (m *simulatedNode) Favour(peer.ID)        {}
func (m *simulatedNode) Card(p peer.ID) []byte { return []byte(p) }

func (m *simulatedNode) Meet(_ peer.ID, card []byte) error {
	m.cards.Store(peer.ID(card), true)
	return nil
}

// reaches reports whether m is connected to p, or can dial it.
func (m *simulatedNode) reaches(p peer.ID) bool {
	_, hasCard := m.cards.Load(p)
	return m.v.all[p] != nil && m.v.all[p].away.Err() == nil && (!m.v.sparse || hasCard || m.site.IsMember(p))
}

func (m *simulatedNode) Connected() (out []peer.ID) {
	for id, other := range m.v.all {
		if id != m.id && other.away.Err() == nil && (!m.v.sparse || m.site.IsMember(id)) {
			out = append(out, id)
		}
	}
	return out
}

func (m *simulatedNode) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	m.v.requests.Add(1)
	m.v.some(20 * time.Millisecond)
	other := m.v.all[to]
	if !m.reaches(to) {
		return nil, errGone
	}
	select {
	case <-other.stopped:
		<-ctx.Done()
		return nil, ctx.Err()
	default:
	}
	if other.answer != nil {
		return other.answer(ctx, op, req)
	}
	i := slices.IndexFunc(other.ops, func(o peers.Operation) bool { return o.Name == op })
	if i < 0 {
		return nil, unknownOpError{}
	}
	return other.ops[i].Answer(ctx, m.id, req)
}

func (m *simulatedNode) OpenStream(_ context.Context, to peer.ID) (net.Conn, error) {
	m.v.some(20 * time.Millisecond)
	other := m.v.all[to]
	if !m.reaches(to) {
		return nil, errGone
	}
	here, there := net.Pipe()
	context.AfterFunc(other.away, func() { _ = there.Close() })
	context.AfterFunc(m.away, func() { _ = here.Close() })
	if other.give != nil {
		go other.give(there)
	} else {
		go other.site.ServeStream(other.away, m.id, stopping{there, other})
	}
	if m.road != nil {
		return m.road(here), nil
	}
	return here, nil
}

// stopping is a connection of a neighbour that may be stopped.
type stopping struct {
	net.Conn
	m *simulatedNode
}

func (s stopping) Write(b []byte) (int, error) {
	select {
	case <-s.m.stopped:
		<-s.m.away.Done()
		return 0, errGone
	default:
		s.m.uploaded.Add(int64(len(b)))
		return s.Conn.Write(b)
	}
}

func (m *simulatedNode) isGone() bool {
	select {
	case <-m.stopped:
		return true
	case <-m.away.Done():
		return true
	default:
		return false
	}
}

// pull downloads the blob with the real scheduler. The registry sends 1 MB/s.
func (m *simulatedNode) pull() error {
	v := m.v
	ctx, cancel := context.WithCancel(m.away)
	defer cancel()
	go func() {
		select {
		case <-m.stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	countNode := sync.OnceFunc(func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.asked, v.brings = v.asked+1, m
	})
	return download(ctx, m.site, m.terms, v.data, func(_ context.Context, n int) int {
		countNode()
		n = min(n, 32<<10)
		time.Sleep(v.readDelay + time.Duration(n)*time.Microsecond)
		v.mu.Lock()
		defer v.mu.Unlock()
		if v.copied += n; v.onRead != nil {
			v.onRead(m)
		}
		return n
	})
}

// all pull, each a little later than another, and all of the good ones get it.
func (v *simulation) pull(within time.Duration, spread time.Duration) {
	v.t.Helper()
	began := time.Now()
	var wg sync.WaitGroup
	for _, m := range v.all {
		if m.idle || m.isGone() || m.answer != nil || m.give != nil {
			continue
		}
		wg.Go(func() {
			v.some(spread)
			if err := m.pull(); err != nil && !m.isGone() {
				v.t.Errorf("%s: %v", m.id, err)
			}
		})
	}
	wg.Wait()
	if took := time.Since(began); took > within {
		v.t.Errorf("it took %s", took)
	}
	for _, m := range v.all { // ends the streams
		m.kill()
	}
	time.Sleep(time.Minute) // answers that are under way
}

// copies wants the registry to have given so many, in hundredths.
func (v *simulation) copies(most int) {
	v.t.Helper()
	if v.copied > len(v.data)*most/100 {
		v.t.Errorf("the registry gave %d bytes of %d", v.copied, len(v.data))
	}
}

// seeds runs a test with many orders of what happens.
func seeds(t *testing.T, n uint64, f func(t *testing.T, seed uint64)) {
	t.Parallel()
	for seed := range n {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(t, seed) })
		})
	}
}

// In whatever order neighbours request a blob, it is downloaded from the registry only once.
func TestSingleRegistryDownload(t *testing.T) {
	seeds(t, 40, func(t *testing.T, seed uint64) {
		v := newSimulation(t, seed, 2+int(seed%9), 600<<10)
		v.pull(3*time.Second, []time.Duration{1, 5 * time.Millisecond, 50 * time.Millisecond, 2 * time.Second}[seed%4])
		v.copies(100)
	})
}
