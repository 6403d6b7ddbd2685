package site

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// The defaults of package p2p and libp2p.
const (
	simLowWater, simHighWater, simMaxConns = 64, 192, 288
	simGracePeriod                         = time.Minute
	simTrimInterval                        = 10 * time.Second
	simDialTimeout                         = 5 * time.Second
)

var errRefused = errors.New("connection refused")

// A simNetwork connects hosts in memory. It has latency, dials on demand, and limits and trims connections as a real
// host does. Its DHT is a list, and its bandwidth is unlimited.
type simNetwork struct {
	hosts map[peer.ID]*simHost
	dials atomic.Int64

	mu        sync.Mutex
	providers []peer.ID
}

// A simHost is the [peers.Network] and [Network] of one member.
type simHost struct {
	peers.Network // nil; a Site uses only the methods below

	id       peer.ID
	net      *simNetwork
	site     *Site
	ops      []peers.Operation
	ctx      context.Context // ends when the host crashes or hangs
	hang     context.CancelFunc
	requests atomic.Int64 // received

	// net.mu guards these.
	crashed bool
	conns   map[peer.ID]*simConn
}

type simConn struct {
	opened  time.Time
	streams []net.Conn
}

func simLatency(ctx context.Context) bool {
	return retry.Sleep(ctx, time.Millisecond+rand.N(4*time.Millisecond))
}

func (*simHost) IsOnline() bool { return true }

func (h *simHost) ID() peer.ID                { return h.id }
func (h *simHost) IsNear(peer.ID) bool        { return false }
func (h *simHost) IsNamed(peer.ID) bool       { return false }
func (h *simHost) Favour(peer.ID)             {}
func (h *simHost) Card(p peer.ID) []byte      { return []byte(p) }
func (h *simHost) Meet(peer.ID, []byte) error { return nil }
func (h *simHost) StopProvide([]byte)         {}

func (h *simHost) Connected() []peer.ID {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return slices.Collect(maps.Keys(h.conns))
}

func (h *simHost) Provide(context.Context, []byte) error {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.net.providers = append(h.net.providers, h.id)
	return nil
}

func (h *simHost) FindProviders(_ context.Context, _ []byte, limit int) <-chan peer.AddrInfo {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	found := make(chan peer.AddrInfo, limit)
	defer close(found)
	for _, i := range rand.Perm(len(h.net.providers)) {
		if p := h.net.providers[i]; p != h.id && len(found) < limit {
			found <- peer.AddrInfo{ID: p}
		}
	}
	return found
}

// reach takes a message to p, over a new connection if necessary.
func (h *simHost) reach(ctx context.Context, p peer.ID) (*simHost, error) {
	if !simLatency(ctx) {
		return nil, ctx.Err()
	}
	other, err := h.connect(p)
	if err == nil && other.ctx.Err() != nil {
		retry.Sleep(ctx, simDialTimeout)
		return nil, errors.Join(ctx.Err(), errRefused)
	}
	return other, err
}

func (h *simHost) connect(p peer.ID) (*simHost, error) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	other := h.net.hosts[p]
	switch {
	case other == h || other.crashed || h.ctx.Err() != nil:
		return nil, errRefused
	case h.conns[p] != nil || other.ctx.Err() != nil:
		return other, nil
	case max(len(h.conns), len(other.conns)) >= simMaxConns:
		return nil, errRefused
	}
	c := &simConn{opened: time.Now()}
	h.conns[p], other.conns[h.id] = c, c
	h.net.dials.Add(1)
	h.site.Connected(p)
	other.site.Connected(h.id)
	return other, nil
}

func (h *simHost) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	if op == peers.OpView { // asks a new member for its name; simulated nodes keep no list of pulls
		return []byte("{}"), nil
	}
	other, err := h.reach(ctx, to)
	if err != nil {
		return nil, err
	}
	other.requests.Add(1)
	i := slices.IndexFunc(other.ops, func(o peers.Operation) bool { return o.Name == op })
	res, err := other.ops[i].Answer(ctx, h.id, req)
	if len(res) > other.ops[i].MaxAnswer {
		return nil, errors.New("response too large")
	}
	if !simLatency(ctx) {
		return nil, ctx.Err()
	}
	return res, err
}

func (h *simHost) OpenStream(ctx context.Context, to peer.ID) (net.Conn, error) {
	other, err := h.reach(ctx, to)
	if err != nil {
		return nil, err
	}
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	c := h.conns[to]
	if c == nil {
		return nil, errRefused
	}
	here, there := net.Pipe()
	c.streams = append(c.streams, there)
	go other.site.ServeStream(other.ctx, h.id, simStream{there, other})
	return here, nil
}

// A simStream is the serving end of a stream. It stays open and silent when its host hangs.
type simStream struct {
	net.Conn
	host *simHost
}

func (s simStream) Write(b []byte) (int, error) {
	if !simLatency(s.host.ctx) {
		return 0, net.ErrClosed
	}
	return s.Conn.Write(b)
}

func (s simStream) Close() error {
	if s.host.ctx.Err() != nil {
		return nil
	}
	return s.Conn.Close()
}

// disconnect closes the connection to p. The caller holds net.mu.
func (h *simHost) disconnect(p peer.ID) {
	for _, s := range h.conns[p].streams {
		_ = s.Close()
	}
	other := h.net.hosts[p]
	delete(h.conns, p)
	delete(other.conns, h.id)
	h.site.Disconnected(p)
	other.site.Disconnected(h.id)
}

// crash stops the host and closes its connections.
func (h *simHost) crash() {
	h.hang()
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.crashed = true
	for p := range h.conns {
		h.disconnect(p)
	}
}

// trimLoop closes random old connections whenever the host has too many.
func (h *simHost) trimLoop() {
	for retry.Sleep(h.ctx, simTrimInterval) {
		h.net.mu.Lock()
		if len(h.conns) >= simHighWater {
			old := slices.DeleteFunc(slices.Collect(maps.Keys(h.conns)), func(p peer.ID) bool {
				return time.Since(h.conns[p].opened) < simGracePeriod
			})
			for _, p := range old[min(len(old), simLowWater):] {
				h.disconnect(p)
			}
		}
		h.net.mu.Unlock()
	}
}
