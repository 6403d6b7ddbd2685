package swarm

import (
	"sync"
	"time"

	"github.com/anacrolix/torrent"
	pp "github.com/anacrolix/torrent/peer_protocol"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// extShares is the extension (BEP 10) by which a node that downloads, and gives what it
// has, says that it asks ordinary clients that have everything for its share of the
// pieces first. No message belongs to it.
const extShares pp.ExtensionName = "dc_share"

// coDownloaders are the other nodes of a fetch, who say so too, and the ordinary clients that
// they share.
type coDownloaders struct {
	mu      sync.Mutex
	share   *superseed.Share // nil before the info dict is here, and in the end
	ended   bool
	others  map[*torrent.PeerConn]*coDownloader
	byID    map[string]*coDownloader // by peer id of the handshake
	sources map[*clientConn]hiddenSeed
}

// A coDownloader may have several connections for a moment.
type coDownloader struct {
	id                string
	conns             int
	*superseed.Fellow // nil before there is a share
}

// hiddenSeed is what an ordinary client said that it has.
type hiddenSeed struct {
	pieces int // so many from the first; 0 is all
	source *superseed.Source
}

func newCoDownloaders() *coDownloaders {
	return &coDownloaders{others: map[*torrent.PeerConn]*coDownloader{}, byID: map[string]*coDownloader{}, sources: map[*clientConn]hiddenSeed{}}
}

// begin shares out the pieces of a torrent. The client's lock is not held.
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

// end lets all of them go.
func (c *coDownloaders) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.share, c.ended = nil, true
	clear(c.others)
	clear(c.byID)
	clear(c.sources)
}

// open has the library told of what a client has. The caller holds mu.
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

// add takes one more in.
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

// onMessage sees what peers say that they have. Of an ordinary client that has everything
// the library learns that it has nothing.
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
		if h.pieces = fullBitfieldLen(m.Bitfield); h.pieces == 0 || c.share != nil && h.pieces < c.share.Pieces() {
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

// fullBitfieldLen is how many pieces a bitfield has that may be whole: one without gaps, but for
// the spare bits at its end. Else 0.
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

// withShare lets the share know something, if there is one.
func (c *coDownloaders) withShare(f func(s *superseed.Share, now time.Time)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.share != nil {
		f(c.share, time.Now())
	}
}

// uploads says whether this node gives of what it fetches.
func (f *fetch) uploads() bool {
	f.coDownloaders.mu.Lock()
	defer f.coDownloaders.mu.Unlock()
	return !f.job.TakeOnly && !f.coDownloaders.ended
}
