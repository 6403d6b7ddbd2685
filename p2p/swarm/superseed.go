package swarm

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// A superseedGroup holds the super-seeding state of a complete torrent and its downloaders.
type superseedGroup struct {
	ih     metainfo.Infohash
	mu     sync.Mutex // guards seeder and its Visitors
	seeder *superseed.Seeder
	done   chan struct{} // closed when the last downloader leaves
	count  int           // number of downloaders; guarded by superseedGroups.mu
}

// superseedGroups holds a swarm's superseedGroup for each torrent.
type superseedGroups struct {
	mu     sync.Mutex
	byHash map[metainfo.Infohash]*superseedGroup
}

// join adds a downloader to the torrent's group, creating the group if needed. The callback reveals a piece to the
// downloader.
func (hs *superseedGroups) join(ih metainfo.Infohash, shape superseed.Shape, reveal func(piece int)) (*superseedGroup, *superseed.Visitor) {
	hs.mu.Lock()
	h := hs.byHash[ih]
	if h == nil {
		if hs.byHash == nil {
			hs.byHash = map[metainfo.Infohash]*superseedGroup{}
		}
		h = &superseedGroup{ih: ih, seeder: superseed.New(shape, rand.IntN(max(shape.Pieces, 1))), done: make(chan struct{})}
		hs.byHash[ih] = h
		go h.tick()
	}
	h.count++
	hs.mu.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	return h, h.seeder.Join(time.Now(), reveal)
}

func (hs *superseedGroups) leave(h *superseedGroup, v *superseed.Visitor) {
	h.mu.Lock()
	v.Leave(time.Now())
	h.mu.Unlock()
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if h.count--; h.count == 0 {
		delete(hs.byHash, h.ih)
		close(h.done)
	}
}

func (h *superseedGroup) tick() {
	t := time.NewTicker(superseed.TickEvery)
	defer t.Stop()
	for {
		select {
		case <-h.done:
			return
		case now := <-t.C:
			h.mu.Lock()
			h.seeder.Tick(now)
			h.mu.Unlock()
		}
	}
}

// shapeOf returns the piece count and sizes of a loaded torrent.
func (s *Swarm) shapeOf(ih metainfo.Infohash) (superseed.Shape, bool) {
	s.mu.Lock()
	e := s.open[ih]
	s.mu.Unlock()
	if e == nil {
		return superseed.Shape{}, false
	}
	info := e.t.Info()
	if info == nil || info.NumPieces() == 0 {
		return superseed.Shape{}, false
	}
	return superseed.Shape{Pieces: info.NumPieces(), PieceLength: info.PieceLength, Size: info.TotalLength()}, true
}
