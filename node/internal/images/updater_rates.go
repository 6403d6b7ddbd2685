package images

import (
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

const (
	// defaultCopyRate is how many bytes a second are taken to be found and copied here before that was
	// measured.
	defaultCopyRate = 250 << 20
	// minRateSample is from how many bytes on a transfer tells how fast it goes.
	minRateSample = 16 << 20
	// maxRates bounds the peers that are remembered.
	maxRates = 1024
)

// rates are how fast layers came from peers, and how fast their bytes are found here. From a
// neighbour a whole layer can be here sooner than what is old of it is copied.
type rates struct {
	mu       sync.Mutex
	byPeer   map[string]float64 // bytes a second, of all who sent together
	copyRate float64
}

// RecordRate notes from whom a layer came, and how long that took.
func (u *Updater) RecordRate(from map[string]int64, took time.Duration) {
	n := int64(0)
	for _, sent := range from {
		n += sent
	}
	if n < minRateSample || took <= 0 {
		return
	}
	u.rates.mu.Lock()
	defer u.rates.mu.Unlock()
	if u.rates.byPeer == nil || len(u.rates.byPeer) >= maxRates {
		u.rates.byPeer = map[string]float64{}
	}
	for p := range from {
		u.rates.byPeer[p] = float64(n) / took.Seconds()
	}
}

// recordCopy notes how long it took to find and copy so many bytes.
func (r *rates) recordCopy(n int64, took time.Duration) {
	if n < minRateSample || took <= 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.copyRate = float64(n) / took.Seconds()
}

// hasFasterPeer tells whether one of the holders sends faster than its bytes are found here.
func (r *rates) hasFasterPeer(holders []peer.ID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	pace := r.copyRate
	if pace == 0 {
		pace = defaultCopyRate
	}
	for _, p := range holders {
		if r.byPeer[p.String()] > pace {
			return true
		}
	}
	return false
}
