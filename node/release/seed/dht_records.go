package seed

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A release record has a signed checkpoint. If the entries were lost with this machine, it would prove a fork as soon
// as the author signed elsewhere. So it enters the DHT only with a head that covers it; see package notices.

// maxDHTRecords is how many of this author's newest releases have DHT records. Older releases are requested from the
// nodes that hold the image.
const maxDHTRecords = 1000

// dhtRecords holds the release records that this node maintains in the DHT.
type dhtRecords struct {
	sync.Mutex
	keys    []string                 // oldest first
	waiting map[string]waitingRecord // by key
}

type waitingRecord struct {
	value   []byte
	logSize uint64 // the entries that another node must have first
}

// putRecord stores a release record in the DHT, now or once another node has the log. Beyond maxDHTRecords, it stops
// renewing the oldest record.
func (s *Seeder) putRecord(ctx context.Context, ih metainfo.Infohash, p *ledger.Proved) error {
	_, checkpoint, err := p.Verify()
	if err != nil {
		return err
	}
	if p.Author() != s.deps.Me.ID {
		checkpoint.Size = 0 // this node is its keeper, and thus the other node
	}
	key, r := peers.RecordKey(ih, p.Author()), &s.dhtRecords
	r.Lock()
	if !slices.Contains(r.keys, key) {
		r.keys = append(r.keys, key)
	}
	if len(r.keys) > maxDHTRecords {
		s.deps.Net.StopValue(r.keys[0])
		delete(r.waiting, r.keys[0])
		r.keys = r.keys[1:]
	}
	r.waiting[key] = waitingRecord{p.Encode(), checkpoint.Size}
	r.Unlock()
	return s.putIfCopied(ctx, key)
}

// putIfCopied stores the waiting record with the given key in the DHT, if another node has its entries.
func (s *Seeder) putIfCopied(ctx context.Context, key string) error {
	s.dhtRecords.Lock()
	record, isWaiting := s.dhtRecords.waiting[key]
	if !isWaiting || !s.deps.Syncer.IsCopied(record.logSize) {
		s.dhtRecords.Unlock()
		return nil
	}
	delete(s.dhtRecords.waiting, key)
	s.dhtRecords.Unlock()
	ctx, cancel := context.WithTimeout(ctx, peers.AnnounceWait)
	defer cancel()
	return s.deps.Net.PutValue(ctx, key, record.value)
}

// putRecordsLoop stores the waiting records as other nodes get the log, until ctx ends.
func (s *Seeder) putRecordsLoop(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.deps.Syncer.OwnHeads:
		}
		s.dhtRecords.Lock()
		keys := slices.Collect(maps.Keys(s.dhtRecords.waiting))
		s.dhtRecords.Unlock()
		var g errgroup.Group
		g.SetLimit(announceParallel)
		for _, key := range keys {
			g.Go(func() error { return s.putIfCopied(ctx, key) })
		}
		if err := g.Wait(); err != nil {
			s.log.Debug("not announced", "what", "record", "err", err)
		}
	}
}

// stopRecords stops renewing the records of the releases of ih.
func (s *Seeder) stopRecords(ih metainfo.Infohash) {
	s.dhtRecords.Lock()
	defer s.dhtRecords.Unlock()
	prefix := peers.RecordKey(ih, "")
	for _, key := range s.dhtRecords.keys {
		if strings.HasPrefix(key, prefix) {
			delete(s.dhtRecords.waiting, key)
			s.deps.Net.StopValue(key)
		}
	}
}
