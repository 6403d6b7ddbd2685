package swarm

import (
	"sync"
	"time"

	"github.com/anacrolix/torrent"
	pp "github.com/anacrolix/torrent/peer_protocol"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// extShares is a BEP 10 extension without messages. A downloading node advertises it to say that it uploads, and that
// it first requests only its own share of the pieces from standard BitTorrent seeders.
const extShares pp.ExtensionName = "dc_share"

// coDownloaders tracks the nodes that download the same torrent with extShares, and the standard BitTorrent seeders
// whose pieces they divide among themselves.
type coDownloaders struct {
	mu      sync.Mutex
	share   *superseed.Share // divides pieces among downloaders; nil unless downloading
	ended   bool
	others  map[*torrent.PeerConn]*coDownloader
	byID    map[string]*coDownloader // the other downloading nodes, by BitTorrent peer ID
	sources map[*clientConn]hiddenSeed
}

// A coDownloader is another node that downloads the torrent. It may briefly have several connections.
type coDownloader struct {
	id                string
	conns             int
	*superseed.Fellow // nil until the info dict is known
}

// hiddenSeed is a standard BitTorrent seeder whose pieces are announced to the local torrent library only one by one.
// This makes concurrent downloaders request different pieces from it.
type hiddenSeed struct {
	pieces int // number of leading pieces that it has; 0 means all
	source *superseed.Source
}

func newCoDownloaders() *coDownloaders {
	return &coDownloaders{others: map[*torrent.PeerConn]*coDownloader{}, byID: map[string]*coDownloader{}, sources: map[*clientConn]hiddenSeed{}}
}

// begin starts dividing the pieces in l among the nodes that download the torrent. me is this node's BitTorrent peer
// ID. The torrent client's lock must not be held.
func (c *coDownloaders) begin(l *metainfo.Layout, me string) {
	c.mu.Lock()
	now := time.Now()
	shape := superseed.Shape{Pieces: l.NumPieces(), PieceLength: l.PieceLength, Size: l.Size}
	c.share = superseed.NewShare(shape, me, now)
	var early []*torrent.PeerConn
	for id, f := range c.byID {
		f.Fellow = c.share.Meet(id)
	}
	for pc := range c.others {
		early = append(early, pc)
	}
	for in, h := range c.sources {
		c.open(in, h, now)
	}
	c.mu.Unlock()
	for _, pc := range early {
		has := pc.PeerPieces()
		c.mu.Lock()
		if f := c.others[pc]; f != nil {
			for it := has.Iterator(); it.HasNext(); {
				f.Has(int(it.Next()))
			}
		}
		c.mu.Unlock()
	}
}

// end stops dividing pieces and forgets all peers.
func (c *coDownloaders) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.share, c.ended = nil, true
	clear(c.others)
	clear(c.byID)
	clear(c.sources)
}

// open starts telling the torrent library, one by one, about the pieces of the seeder h on connection in. If h turns
// out to lack some pieces, the library is told about all its pieces at once. The caller holds mu.
func (c *coDownloaders) open(in *clientConn, h hiddenSeed, now time.Time) {
	if h.pieces > 0 && h.pieces < c.share.Pieces() {
		for p := range h.pieces {
			in.injectHave(p)
		}
		return
	}
	h.source = c.share.Open(now, in.injectHave)
	c.sources[in] = h
}

// add registers a connection to another downloader.
func (c *coDownloaders) add(pc *torrent.PeerConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, met := c.others[pc]; met || c.ended {
		return
	}
	id := string(pc.PeerID[:])
	f := c.byID[id]
	if f == nil {
		f = &coDownloader{id: id}
		c.byID[id] = f
		if c.share != nil {
			f.Fellow = c.share.Meet(id)
		}
	}
	f.conns++
	c.others[pc] = f
}

func (c *coDownloaders) remove(pc *torrent.PeerConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.others[pc]
	if f == nil {
		return
	}
	delete(c.others, pc)
	if f.conns--; f.conns > 0 {
		return
	}
	delete(c.byID, f.id)
	if f.Fellow != nil {
		f.Leave(time.Now())
	}
}

// onMessage inspects an incoming message before the torrent library handles it, and records which pieces other
// downloaders have. If a standard client announces all pieces, m is rewritten to announce none. The pieces are then
// revealed one by one, so that the downloaders request different ones.
func (c *coDownloaders) onMessage(pc *torrent.PeerConn, m *pp.Message, in *clientConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.others[pc]; f != nil {
		if f.Fellow != nil {
			applyHaves(f.Fellow, m)
		}
		return
	}
	if c.ended || in == nil {
		return
	}
	h := hiddenSeed{}
	switch m.Type {
	case pp.HaveAll:
	case pp.Bitfield:
		h.pieces = fullBitfieldLen(m.Bitfield)
		if h.pieces == 0 || (c.share != nil && h.pieces < c.share.Pieces()) {
			return
		}
	default:
		return
	}
	if !in.hide(c) {
		return
	}
	if m.Type == pp.HaveAll {
		m.Type = pp.HaveNone
	}
	clear(m.Bitfield)
	c.sources[in] = h
	if c.share != nil {
		c.open(in, h, time.Now())
	}
}

func applyHaves(f *superseed.Fellow, m *pp.Message) {
	switch m.Type {
	case pp.Have:
		f.Has(int(m.Index))
	case pp.HaveAll:
		f.HasAll()
	case pp.Bitfield:
		for i, has := range m.Bitfield {
			if has {
				f.Has(i)
			}
		}
	}
}

// fullBitfieldLen returns the number of set bits if all are set except up to 7 trailing padding bits, and 0 otherwise.
func fullBitfieldLen(bits []bool) int {
	n := len(bits)
	for n > 0 && !bits[n-1] {
		n--
	}
	if len(bits)-n > 7 {
		return 0
	}
	for _, b := range bits[:n] {
		if !b {
			return 0
		}
	}
	return n
}

func (c *coDownloaders) received(in *clientConn, piece int, n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if src := c.sources[in].source; src != nil {
		src.Received(piece, n, time.Now())
	}
}

func (c *coDownloaders) closed(in *clientConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if src := c.sources[in].source; src != nil {
		src.Leave(time.Now())
	}
	delete(c.sources, in)
}

// withShare calls f, under the lock, with the scheduler that divides pieces among the downloaders. It does nothing
// before the download starts or after it ends.
func (c *coDownloaders) withShare(f func(s *superseed.Share, now time.Time)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.share != nil {
		f(c.share, time.Now())
	}
}

// uploads reports whether the fetch is running and serves its pieces to peers.
func (f *fetch) uploads() bool {
	f.coDownloaders.mu.Lock()
	defer f.coDownloaders.mu.Unlock()
	return !f.job.TakeOnly && !f.coDownloaders.ended
}
