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
)

const (
	// wantConns is how many peers a fetch tries to be connected to.
	wantConns = 30
	// defaultRequestQueue is how many requests an ordinary client takes that does not say it.
	defaultRequestQueue = 250
	// maxKnownPeers bounds the peers a fetch has heard of.
	maxKnownPeers = 500

	// slowPeerTimeout is how long a peer may leave requests unanswered, at first, while
	// others send.
	slowPeerTimeout = 3 * time.Second

	minRedialDelay = time.Second
	maxRedialDelay = 30 * time.Second
	// maxDiscoveredRedialDelay is maxBackoff for addresses that strangers named.
	maxDiscoveredRedialDelay = 2 * time.Minute
	// isolationTimeout is how long a peer that is asked alone may send nothing before
	// the next one is (Config.Stall if that is less), the first time; maxIsolationTimeout
	// how long it has in all.
	isolationTimeout    = time.Second
	maxIsolationTimeout = time.Minute
)

// A peerSet is whom a fetch knows and is connected to.
type peerSet struct {
	f *fetch

	mu         sync.Mutex
	peers      []*peerState // best first
	byName     map[string]*peerState
	isolating  bool // one peer at a time, see blame
	switched   time.Time
	limitDirty bool // alone changed, and the torrent does not know yet
}

// A peerState is one peer.
type peerState struct {
	name             string
	addr             torrent.PeerRemoteAddr // nil for one that dialled us
	isNode           bool
	discovered       bool // named by a tracker or the DHT, and never connected
	conns            map[*torrent.PeerConn]bool
	since            time.Time // connected
	lastUseful       time.Time // sent something useful, or a part of it
	extHandshake     bool      // shook hands for extensions
	hasInfo          bool      // and claims to have the info dict
	nextDial         time.Time // may be dialled again
	backoff          time.Duration
	failedIsolations int           // that it had alone, and brought nothing
	pexCount         int           // introductions it made
	reqq             int           // requests that an ordinary client takes at one time
	slowTimeout      time.Duration // what it may leave requests unanswered while others send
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

// add makes a peer known that may be dialled.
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

// addDiscovered makes an address known that a tracker or the DHT named. When too many
// are, the one that was dialled in vain for longest makes room.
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

// addFromPEX makes a peer of ours known that another one named. Like addresses that
// strangers named it may have to make room again.
func (c *peerSet) addFromPEX(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName[id] != nil || len(c.peers) >= maxKnownPeers && !c.evictOne() {
		return
	}
	ct := &peerState{
		name: id, addr: peerAddr{c.f.job.Infohash, id}, isNode: true, discovered: true,
		conns: map[*torrent.PeerConn]bool{}, backoff: minRedialDelay,
	}
	c.byName[id] = ct
	c.peers = append(c.peers, ct)
}

// allowPEX says whether to listen to what a peer says of others, so many times.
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

// evictOne makes room for an address: the caller holds mu.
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

// allBanned says that there were peers and all of them are banned.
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

// onConnect notes a connection, of a peer that was dialled or dialled us.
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
			// Heard of by the library, from PEX.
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

// markUseful notes that a peer sent something that was wanted.
func (c *peerSet) markUseful(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ct := c.byName[name]; ct != nil {
		ct.lastUseful = time.Now()
		ct.backoff, ct.failedIsolations = minRedialDelay, 0
	}
}

// markActive notes that a part of a piece came in.
func (c *peerSet) markActive(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ct := c.byName[name]; ct != nil {
		ct.lastUseful = time.Now()
	}
}

// onExtHandshake notes that a peer shook hands for extensions, and whether it claims to
// have the info dict.
func (c *peerSet) onExtHandshake(name string, info bool, reqq int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ct := c.byName[name]; ct != nil {
		ct.extHandshake, ct.hasInfo, ct.reqq = true, info, reqq
	}
}

// maxRequests is how many requests an ordinary client takes at one time.
func (c *peerSet) maxRequests(name string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ct := c.byName[name]; ct != nil && ct.reqq > 0 {
		return ct.reqq
	}
	return defaultRequestQueue
}

// owesInfo says whether a peer could be expected to send the info dict. One that
// has not said a word could.
func (c *peerSet) owesInfo(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	ct := c.byName[name]
	return ct != nil && (ct.hasInfo || !ct.extHandshake)
}

// disconnectAll ends all connections, to be made anew.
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

// expel cuts a peer off for good: blame has banned it.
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

// closeConns closes connections from where the client's lock may be held. It closes what they
// run on, and the client lets go of them when it reads on. A PeerConn that is closed itself
// stays in the client's count for a moment: were the info dict to come then, the client
// would panic when it drops the torrent.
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

// isolate has the peers asked one at a time from now on, or all at once again.
// It takes effect with the next round.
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

// tick does what is due: limits, redialling, silence.
func (c *peerSet) tick(now time.Time) {
	if limit := c.limit(); limit > 0 {
		c.f.t.SetMaxEstablishedConns(limit)
	}
	if silent := c.silent(now); len(silent) > 0 {
		var conns []*torrent.PeerConn
		for _, ct := range silent {
			c.f.s.cfg.Observe(ct.name, Event{Kind: Timeout, Infohash: c.f.job.Infohash})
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

// limit is the number of connections the torrent must be told, 0 for no change.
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

// due are the peers to dial now, fewer when enough are connected.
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
		if connected+len(out) >= min(wantConns, c.f.s.cfg.ConnsPerTorrent) || c.isolating && connected+len(out) >= 1 {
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

// isolationOrder are the contacts in the order in which they are asked alone: those first
// that sent something right before, then those that had fewer turns in vain.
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
