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
	// LeakCheck refuses an image that has a layer of a private network; nil: none has. It is set before the node runs.
	LeakCheck func(ctx context.Context, root digest.Digest) error

	log           *slog.Logger
	Links         Links // for magnet links
	Swarm         Swarm // nil offline
	Inventory     *Inventory
	AnnounceQueue chan *LocalImage // fetched images to be announced
	hashes        hashCache
	accessTimes   accessTimes
	dhtRecords    dhtRecordKeys
	suspects      suspectBlobs
	tars          tarCache
	subsetMu      sync.Mutex // of platforms to what is here of an image
}

// dhtRecordKeys are the keys of the releases that the DHT has records of, the oldest first.
type dhtRecordKeys struct {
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

// maxAnnounceQueue bounds the fetched images that wait to be announced.
const maxAnnounceQueue = 1024

// NewSeeder takes stock of the images held.
func NewSeeder(r *Room, links Links, log *slog.Logger) (*Seeder, error) {
	x := &Seeder{Room: r, log: log, Links: links, Inventory: newInventory(), AnnounceQueue: make(chan *LocalImage, maxAnnounceQueue), hashes: hashCache{maxBytes: maxHashCacheBytes}}
	r.Blobs.HashBy(&x.hashes)
	if err := x.loadInventory(); err != nil {
		return nil, fmt.Errorf("taking stock of images: %w", err)
	}
	return x, nil
}

// Run seeds and announces what may be given, until ctx ends.
func (seeder *Seeder) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { seeder.announceAll(ctx) })
	wg.Go(func() { seeder.announceLoop(ctx) })
	wg.Go(func() { seeder.reviewLoop(ctx) })
	wg.Wait()
}

// CheckLeak asks LeakCheck, unless the user said that the image may leave.
func (seeder *Seeder) CheckLeak(ctx context.Context, root digest.Digest, mayLeave bool) error {
	if mayLeave || seeder.LeakCheck == nil {
		return nil
	}
	return seeder.LeakCheck(ctx, root)
}
