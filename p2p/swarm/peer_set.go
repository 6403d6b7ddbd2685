package swarm

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

const (
	// wantConns is how many peers a fetch tries to be connected to.
	wantConns = 30
	// defaultRequestQueue is the request limit assumed for a standard client that sends no "reqq".
	defaultRequestQueue = 250
	// maxKnownPeers bounds the peers a fetch has heard of.
	maxKnownPeers = 500

	// slowPeerTimeout is the initial timeout for a peer that leaves requests unanswered while other peers deliver
	// data.
	slowPeerTimeout = 3 * time.Second

	minRedialDelay = time.Second
	maxRedialDelay = 30 * time.Second
	// maxDiscoveredRedialDelay is the longest wait before redialling a peer that was discovered, for example through a
	// tracker, but has never connected.
	maxDiscoveredRedialDelay = 2 * time.Minute
	// While peers are tried one at a time, a silent peer is replaced after isolationTimeout (at most Config.Stall, and
	// doubled on each retry), and any peer after maxIsolationTimeout.
	isolationTimeout    = time.Second
	maxIsolationTimeout = time.Minute
)

// A peerSet tracks the known and connected peers of a fetch.
type peerSet struct {
	f *fetch

	mu         sync.Mutex
	peers      []*peerState // all known peers, the most preferred first
	byName     map[string]*peerState
	isolating  bool // use one peer at a time, to find who sends corrupt data
	switched   time.Time
	limitDirty bool // the connection limit needs updating, because one-peer-at-a-time mode was toggled
}

// A peerState is what a fetch knows about one peer.
type peerState struct {
	name             string
	addr             torrent.PeerRemoteAddr // address to dial; nil if the peer dialled this node
	isNode           bool
	discovered       bool // named by a tracker or the DHT, and never connected
	conns            map[*torrent.PeerConn]bool
	since            time.Time // when the peer connected
	lastUseful       time.Time // when the peer last sent wanted data
	extHandshake     bool      // the extension handshake was received
	hasInfo          bool      // the peer claims to have the info dict
	nextDial         time.Time // earliest time to redial
	backoff          time.Duration
	failedIsolations int           // times tried as the only peer without result
	pexCount         int           // peer exchange messages received
	reqq             int           // a standard client's request limit (BEP 10)
	slowTimeout      time.Duration // how long requests may go unanswered; doubled after each timeout
}

func newPeerSet(f *fetch) *peerSet {
	c := &peerSet{f: f, byName: map[string]*peerState{}}
	for _, p := range f.job.Peers {
		c.add(p, peerAddr{f.job.Infohash, p}, true)
	}
	for _, a := range f.job.Addrs {
		if metainfo.ValidHostPort(a) {
			c.add(a, torrent.StringAddr(a), false)
		}
	}
	return c
}

// add registers a peer to dial at addr. ours is true for a dockchain node and false for a standard BitTorrent client.
func (c *peerSet) add(name string, addr torrent.PeerRemoteAddr, ours bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName[name] != nil || len(c.peers) >= maxKnownPeers {
		return
	}
	ct := &peerState{name: name, addr: addr, isNode: ours, conns: map[*torrent.PeerConn]bool{}, backoff: minRedialDelay}
	c.byName[name] = ct
	c.peers = append(c.peers, ct)
}

// addDiscovered registers an address from a tracker, the DHT or the LAN. If the set is full, it evicts the discovered
// peer that has failed longest.
func (c *peerSet) addDiscovered(addr netip.AddrPort) {
	if ip := addr.Addr(); ip.IsUnspecified() || ip.IsMulticast() || addr.Port() == 0 {
		return
	}
	name := addr.String()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName[name] != nil {
		return
	}
	if len(c.peers) >= maxKnownPeers && !c.evictOne() {
		return
	}
	ct := &peerState{name: name, addr: torrent.StringAddr(name), discovered: true, conns: map[*torrent.PeerConn]bool{}, backoff: minRedialDelay}
	c.byName[name] = ct
	c.peers = append(c.peers, ct)
}

// addFromPEX registers a dockchain peer from peer exchange. Like other discovered peers, it can be evicted.
func (c *peerSet) addFromPEX(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName[id] != nil || (len(c.peers) >= maxKnownPeers && !c.evictOne()) {
		return
	}
	ct := &peerState{
		name: id, addr: peerAddr{c.f.job.Infohash, id}, isNode: true, discovered: true,
		conns: map[*torrent.PeerConn]bool{}, backoff: minRedialDelay,
	}
	c.byName[id] = ct
	c.peers = append(c.peers, ct)
}

// allowPEX counts a peer exchange message and reports whether the peer is within maxPEXMessages.
func (c *peerSet) allowPEX(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	ct := c.byName[name]
	if ct == nil || ct.pexCount >= maxPEXMessages {
		return false
	}
	ct.pexCount++
	return true
}

// evictOne removes the repeatedly failing discovered peer with the longest backoff, and reports whether there was one.
// The caller holds mu.
func (c *peerSet) evictOne() bool {
	worst := -1
	for i, ct := range c.peers {
		if ct.discovered && ct.backoff > maxRedialDelay && (worst < 0 || ct.backoff > c.peers[worst].backoff) {
			worst = i
		}
	}
	if worst < 0 {
		return false
	}
	delete(c.byName, c.peers[worst].name)
	c.peers = slices.Delete(c.peers, worst, worst+1)
	return true
}

func (c *peerSet) addPeer(id string) {
	if validPeer(id) {
		c.add(id, peerAddr{c.f.job.Infohash, id}, true)
	}
}

// size is how many peers are connected.
func (c *peerSet) size() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := 0
	for _, ct := range c.byName {
		if len(ct.conns) > 0 {
			n++
		}
	}
	return n
}

// allBanned reports whether the set is not empty but has no usable peer. Each is either banned, or an automatically
// discovered address that has repeatedly failed to connect.
func (c *peerSet) allBanned() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.byName {
		if !c.f.isBanned(ct.name) && !(ct.discovered && ct.backoff > maxRedialDelay) {
			return false
		}
	}
	return len(c.byName) > 0
}

// onConnect records a new inbound or outbound connection.
func (c *peerSet) onConnect(pc *torrent.PeerConn) {
	name := peerName(pc.RemoteAddr)
	c.mu.Lock()
	defer c.mu.Unlock()
	ct := c.byName[name]
	if ct == nil {
		_, ours := parsePeerAddr(pc.RemoteAddr.String())
		ct = &peerState{name: name, isNode: ours, conns: map[*torrent.PeerConn]bool{}, backoff: minRedialDelay}
		c.byName[name] = ct
		if pc.Discovery != torrent.PeerSourceIncoming && len(c.peers) < maxKnownPeers {
			// The library found this peer through BEP 11 peer exchange.
			ct.addr = pc.RemoteAddr
			c.peers = append(c.peers, ct)
		}
	}
	if len(ct.conns) == 0 {
		ct.since = time.Now()
	}
	ct.discovered = false
	ct.conns[pc] = true
}

func (c *peerSet) onDisconnect(pc *torrent.PeerConn) {
	name := peerName(pc.RemoteAddr)
	c.mu.Lock()
	defer c.mu.Unlock()
	ct := c.byName[name]
	if ct == nil {
		return
	}
	delete(ct.conns, pc)
	if len(ct.conns) == 0 && ct.addr == nil {
		delete(c.byName, name)
	}
}

// markUseful records that a peer sent wanted data, and resets its backoff.
func (c *peerSet) markUseful(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ct := c.byName[name]; ct != nil {
		ct.lastUseful = time.Now()
		ct.backoff, ct.failedIsolations = minRedialDelay, 0
	}
}

// markActive records that data is arriving from a peer.
func (c *peerSet) markActive(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ct := c.byName[name]; ct != nil {
		ct.lastUseful = time.Now()
	}
}

// onExtHandshake records from a peer's extension handshake whether it has the info dict, and its request limit.
func (c *peerSet) onExtHandshake(name string, info bool, reqq int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ct := c.byName[name]; ct != nil {
		ct.extHandshake, ct.hasInfo, ct.reqq = true, info, reqq
	}
}

// maxRequests returns how many pending requests a standard client accepts.
func (c *peerSet) maxRequests(name string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ct := c.byName[name]; ct != nil && ct.reqq > 0 {
		return ct.reqq
	}
	return defaultRequestQueue
}

// owesInfo reports whether a peer claims to have the info dict or has not sent its extension handshake yet.
func (c *peerSet) owesInfo(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	ct := c.byName[name]
	return ct != nil && (ct.hasInfo || !ct.extHandshake)
}

// disconnectAll closes all connections and allows immediate redials.
func (c *peerSet) disconnectAll() {
	c.mu.Lock()
	var conns []*torrent.PeerConn
	for _, ct := range c.byName {
		ct.nextDial = time.Time{}
		for pc := range ct.conns {
			conns = append(conns, pc)
		}
	}
	c.mu.Unlock()
	c.f.s.closeConns(conns)
}

// expel closes all connections of a banned peer.
func (c *peerSet) expel(name string) {
	c.mu.Lock()
	var conns []*torrent.PeerConn
	for _, ct := range c.byName {
		if banKey(ct.name) == banKey(name) {
			for pc := range ct.conns {
				conns = append(conns, pc)
			}
		}
	}
	c.mu.Unlock()
	c.f.s.closeConns(conns)
}

// closeConns closes the underlying connections asynchronously, so it is safe under the torrent client's lock. The
// client notices on its next read. Closing a PeerConn directly is unsafe: the client counts it a moment longer, and if
// the info dict arrives then, dropping the torrent panics.
func (s *Swarm) closeConns(conns []*torrent.PeerConn) {
	if len(conns) == 0 {
		return
	}
	go func() {
		for _, pc := range conns {
			end := pc.RemoteAddr.String()
			for _, in := range s.clientConns.all(end) {
				_ = in.Close()
			}
			if addr, ours := parsePeerAddr(end); ours {
				for _, w := range s.wires.all(addr) {
					_ = w.Close()
				}
			}
		}
	}()
}

// isolate makes the fetch use one peer at a time if alone is true, and all peers otherwise. The change takes effect on
// the next call of tick.
func (c *peerSet) isolate(alone bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isolating == alone {
		return
	}
	c.isolating, c.limitDirty = alone, true
	c.switched = time.Now()
	for _, ct := range c.peers {
		ct.nextDial, ct.backoff = time.Time{}, minRedialDelay
	}
	c.f.wakeWatchdog()
}

// tick applies the connection limit, drops stalled peers and dials the peers that are due.
func (c *peerSet) tick(now time.Time) {
	if limit := c.limit(); limit > 0 {
		c.f.t.SetMaxEstablishedConns(limit)
	}
	if silent := c.silent(now); len(silent) > 0 {
		var conns []*torrent.PeerConn
		for _, ct := range silent {
			c.f.s.cfg.Observe(ct.name, swarmdefs.Event{Kind: swarmdefs.Timeout, Infohash: c.f.job.Infohash})
			conns = append(conns, ct.open(c)...)
		}
		c.f.s.closeConns(conns)
	}
	c.f.s.closeConns(c.slow(now))
	c.retry(now)
	c.rotate(now)
	if due := c.due(now); len(due) > 0 {
		c.f.t.AddPeers(due)
	}
}

func (ct *peerState) open(c *peerSet) []*torrent.PeerConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	conns := make([]*torrent.PeerConn, 0, len(ct.conns))
	for pc := range ct.conns {
		conns = append(conns, pc)
	}
	return conns
}

// limit returns the torrent's new connection limit, or 0 if it is unchanged.
func (c *peerSet) limit() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.limitDirty {
		return 0
	}
	c.limitDirty = false
	if c.isolating {
		return 1
	}
	return c.f.s.cfg.ConnsPerTorrent
}

// due returns the peers to dial now to reach the wanted number of connections.
func (c *peerSet) due(now time.Time) []torrent.PeerInfo {
	c.mu.Lock()
	defer c.mu.Unlock()
	connected := 0
	for _, ct := range c.byName {
		if len(ct.conns) > 0 {
			connected++
		}
	}
	var out []torrent.PeerInfo
	contacts := c.peers
	if c.isolating {
		contacts = c.isolationOrder()
	}
	for _, ct := range contacts {
		if connected+len(out) >= min(wantConns, c.f.s.cfg.ConnsPerTorrent) || (c.isolating && connected+len(out) >= 1) {
			break
		}
		if len(ct.conns) > 0 || now.Before(ct.nextDial) || c.f.isBanned(ct.name) {
			continue
		}
		ct.nextDial = now.Add(ct.backoff)
		ct.backoff = retry.Backoff{Min: minRedialDelay, Max: ct.maxBackoff()}.Next(ct.backoff)
		out = append(out, torrent.PeerInfo{Addr: ct.addr, Source: torrent.PeerSourceDirect, Trusted: true})
	}
	return out
}

// isolationOrder returns the order in which peers are tried one at a time: fewest failed tries first, then peers that
// have sent valid data.
func (c *peerSet) isolationOrder() []*peerState {
	credits := c.f.blame.credits()
	out := slices.Clone(c.peers)
	slices.SortStableFunc(out, func(a, b *peerState) int {
		good := func(ct *peerState) int {
			if credits[ct.name] > 0 {
				return 0
			}
			return 1
		}
		return cmp.Or(cmp.Compare(a.failedIsolations, b.failedIsolations), cmp.Compare(good(a), good(b)), cmp.Compare(a.backoff, b.backoff))
	})
	return out
}

func (ct *peerState) maxBackoff() time.Duration {
	if ct.discovered {
		return maxDiscoveredRedialDelay
	}
	return maxRedialDelay
}
