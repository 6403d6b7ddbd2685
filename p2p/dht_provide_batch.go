package p2p

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "github.com/libp2p/go-libp2p-kad-dht/pb"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-msgio/pbio"
)

// Provider records are announced in batches: one lookup finds the peers for all keys in a region of the keyspace, and
// each peer receives the records on one stream. 10,000 images then take minutes instead of days.
const (
	provideBatchSize = 4096 // most DHT provider records that are announced in one batch
	// provideChunkSize is the number of records sent before waiting for a reply. It keeps them within the stream's
	// flow-control window.
	provideChunkSize = 512
	// provideRate (bytes per second) and provideBurst (bytes) rate-limit batch announcements.
	provideRate, provideBurst = 1 << 20, 256 << 10
)

// A kadID is the position of a key or peer in the Kademlia keyspace.
type kadID [sha256.Size]byte

func kadIDOf(b []byte) kadID { return sha256.Sum256(b) }

// commonPrefixLen returns the number of leading bits that p and o share.
func (p kadID) commonPrefixLen(o kadID) int {
	for i := range p {
		if x := p[i] ^ o[i]; x != 0 {
			return 8*i + bits.LeadingZeros8(x)
		}
	}
	return 8 * len(p)
}

func (p kadID) distance(o kadID) kadID {
	for i := range p {
		p[i] ^= o[i]
	}
	return p
}

// countSameRegion returns how many records at the start of batch can share one DHT lookup. batch is sorted by Kademlia
// ID, and nearest holds the peers that the lookup found for batch[0]. A later record qualifies if at least half of
// these peers are also among the closest to its own key. bucketSize is the number of peers in a full lookup result.
func countSameRegion(batch []*announcement, nearest []peer.ID, bucketSize int) int {
	if len(nearest) < bucketSize {
		return len(batch) // the network has no other peers
	}
	first, far := batch[0].kadID, kadID{}
	distances := make([]kadID, len(nearest))
	for i, id := range nearest {
		distances[i] = first.distance(kadIDOf([]byte(id)))
		if bytes.Compare(distances[i][:], far[:]) > 0 {
			far = distances[i]
		}
	}
	// A peer is closer than the farthest peer to every key that matches the first key through the bit at which the two
	// distances differ.
	parts := make([]int, len(distances))
	for i, d := range distances {
		parts[i] = d.commonPrefixLen(far) + 1
	}
	slices.Sort(parts)
	same := parts[len(parts)/2-1]
	n := 1
	for n < len(batch) && batch[n].kadID.commonPrefixLen(first) >= same {
		n++
	}
	return n
}

// provideBatch announces provider records, which must be sorted by kadID.
func (h *Host) provideBatch(ctx context.Context, batch []*announcement) {
	for len(batch) > 0 {
		table, n := h.dht.RoutingTable().Size(), 1
		lookupCtx, cancel := context.WithTimeout(ctx, announceTimeout)
		nearest, err := h.dht.GetClosestPeers(lookupCtx, string(batch[0].hash()))
		cancel()
		if err == nil {
			n = countSameRegion(batch, nearest, h.dht.BucketSize())
			err = h.provideTo(ctx, nearest, batch[:n])
		}
		for _, a := range batch[:n] {
			if err := h.recordAnnounce(a, err, table); err != nil {
				h.log.Debug("record not announced", "err", err)
			}
		}
		batch = batch[n:]
	}
}

// provideTo sends provider records to the given peers. It fails if no peer accepts them.
func (h *Host) provideTo(ctx context.Context, to []peer.ID, batch []*announcement) error {
	self := peer.AddrInfo{ID: h.ID(), Addrs: h.dht.FilteredAddrs()}
	if len(self.Addrs) == 0 {
		return errors.New("this node has no address")
	}
	var parts [][]byte
	for part := range slices.Chunk(batch, provideChunkSize) {
		var b bytes.Buffer
		w := pbio.NewDelimitedWriter(&b)
		for _, a := range part {
			if err := h.dht.ProviderStore().AddProvider(ctx, a.hash(), peer.AddrInfo{ID: self.ID}); err != nil {
				return fmt.Errorf("storing the record locally: %w", err)
			}
			m := pb.NewMessage(pb.Message_ADD_PROVIDER, a.hash(), 0)
			m.ProviderPeers = pb.RawPeerInfosToPBPeers([]peer.AddrInfo{self})
			if err := w.WriteMsg(m); err != nil {
				return err
			}
			self.Addrs = self.Addrs[:1] // the first message carried all addresses
		}
		if err := w.WriteMsg(pb.NewMessage(pb.Message_PING, nil, 0)); err != nil {
			return err
		}
		parts = append(parts, b.Bytes())
	}
	var took atomic.Int32
	var wg sync.WaitGroup
	for _, id := range to {
		wg.Go(func() {
			if err := h.sendDHTMessages(ctx, id, parts); err != nil {
				h.log.Debug("cannot send provider records to a peer", "peer", id, "err", oneLine(err))
				return
			}
			took.Add(1)
		})
	}
	wg.Wait()
	if took.Load() == 0 {
		return ErrNoPeers
	}
	return nil
}

// sendDHTMessages sends chunks of encoded DHT messages to a peer and waits for a reply after each chunk.
func (h *Host) sendDHTMessages(ctx context.Context, to peer.ID, parts [][]byte) error {
	open, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	s, err := h.base.NewStream(open, to, h.kadProto)
	if err != nil {
		return err
	}
	defer s.Close()
	r := pbio.NewDelimitedReader(s, network.MessageSizeMax)
	for _, part := range parts {
		if err := h.provideLimiter.WaitN(ctx, len(part)); err != nil {
			return errors.Join(err, s.Reset())
		}
		err := s.SetDeadline(time.Now().Add(announceTimeout))
		if err == nil {
			_, err = s.Write(part)
		}
		if err == nil {
			err = r.ReadMsg(new(pb.Message))
		}
		if err != nil {
			return errors.Join(err, s.Reset())
		}
	}
	return nil
}
