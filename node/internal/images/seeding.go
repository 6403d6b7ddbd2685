package images

import (
	"context"
	"fmt"
	"log/slog"
	"sync"

	"github.com/opencontainers/go-digest"
)

// Seeder gives the images that are held.
type Seeder struct {
	*Room
	// MayLeave refuses an image that has a layer of a private network; nil: none has. It is set before the node runs.
	MayLeave func(ctx context.Context, root digest.Digest) error

	log      *slog.Logger
	Links    Links // for magnet links
	Swarm    Swarm // nil offline
	Holdings *Holdings
	News     chan *Holding // fetched images to be announced
	hashed   hashed
	touched  touched
	recorded recorded
	doubts   doubts
	tars     tars
	adding   sync.Mutex // of platforms to what is here of an image
}

// recorded are the keys of the releases that the DHT has records of, the oldest first.
type recorded struct {
	sync.Mutex
	keys []string
}

// Links are what magnet links say besides the image.
type Links struct {
	// Peers are libp2p multiaddrs and BitTorrent host:port addresses of this node. May
	// be nil.
	Peers func() (libp2p, bittorrent []string)
	// Trackers are announce URLs, and WebSeeds URLs below which the images of this node
	// lie.
	Trackers, WebSeeds []string
}

// maxNews bounds the fetched images that wait to be announced.
const maxNews = 1024

// NewSeeder takes stock of the images held.
func NewSeeder(r *Room, links Links, log *slog.Logger) (*Seeder, error) {
	x := &Seeder{Room: r, log: log, Links: links, Holdings: newHoldings(), News: make(chan *Holding, maxNews), hashed: hashed{most: mostHashed}}
	r.Blobs.HashBy(&x.hashed)
	if err := x.loadHoldings(); err != nil {
		return nil, fmt.Errorf("taking stock of images: %w", err)
	}
	return x, nil
}

// Run seeds and announces what may be given, until ctx ends.
func (seeder *Seeder) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { seeder.announceAll(ctx) })
	wg.Go(func() { seeder.announceNews(ctx) })
	wg.Go(func() { seeder.withdraw(ctx) })
	wg.Wait()
}

// KeepPrivate asks MayLeave, unless the user said that the image may leave.
func (seeder *Seeder) KeepPrivate(ctx context.Context, root digest.Digest, mayLeave bool) error {
	if mayLeave || seeder.MayLeave == nil {
		return nil
	}
	return seeder.MayLeave(ctx, root)
}
