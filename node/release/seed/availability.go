package seed

import (
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// unansweredTTL is how long lists repeat that no holder of an image answered.
	unansweredTTL = 10 * time.Minute
	maxUnanswered = 4096
)

// availability remembers the images for which the last probe or download found no holder. It only informs users:
// every download searches again.
type availability struct {
	unansweredAt *lru.LRU[metainfo.Infohash, time.Time]
}

func newAvailability() availability {
	return availability{lru.New[metainfo.Infohash, time.Time](maxUnanswered)}
}

// RecordAvailability notes whether any holder of image ih answered a probe or a download.
func (li *LocalImages) RecordAvailability(ih metainfo.Infohash, answered bool) {
	if answered {
		li.availability.unansweredAt.Delete(ih)
	} else {
		li.availability.unansweredAt.Set(ih, time.Now())
	}
}

func (a availability) isUnanswered(ih metainfo.Infohash) bool {
	at, ok := a.unansweredAt.Peek(ih)
	return ok && time.Since(at) < unansweredTTL
}
