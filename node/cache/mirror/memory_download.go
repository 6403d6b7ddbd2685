package mirror

import (
	"context"
	"os"
	"sync"
	"sync/atomic"

	"github.com/dockchains/dockchain/node/cache/relay"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A memoryDownload passes a blob on to one client through a window, a bounded buffer in memory, without storing it. If
// the client wants the whole blob, the download takes part when the neighbours elect the one node that uses the
// registry. They can then read the blob from this node as it arrives.
type memoryDownload struct {
	blobRequest
	window *blobfetch.Window
	relay  *relay.Relay
	// reserved is how many bytes of Puller.windows this download holds.
	reserved int64
	unseen   atomic.Int64 // see checkedSource
	cancel   context.CancelFunc
	running  sync.WaitGroup

	// offer is set if neighbours can read the blob from this download. run clears it after a failure.
	offer *site.Want
}

// startInMemory starts downloading the range wanted through memory. A peer's bytes can be verified only by the digest
// of the whole blob, so the sources depend on how much the node can hold back until then:
//
//   - A blob that fits the window can come from any neighbour. The client gets it once the digest has matched.
//   - All of a larger blob can come from members of a site with a secret. Only its end is held back.
//   - A part of a larger blob comes from the registry.
//   - A blob that is already stored comes from the registry alone, which proves that the requester may read it.
//
// If the registry is down, a blob that is not stored can come from any neighbour or seeder; see checkedSource.
func (q blobRequest) startInMemory(ctx context.Context, wanted blobfetch.Range) *memoryDownload {
	p, size, m := q.puller, q.desc.Size, &memoryDownload{blobRequest: q}
	asksNeighbours, isWhole := !p.HasLayer(q.desc), wanted.Len() == size
	job := blobfetch.Job{Size: size, Range: wanted, Window: blobfetch.MinWindow}
	if isWhole || (asksNeighbours && size <= relay.MaxWindow && p.neighboursStore(ctx, q.who, q.ref, q.desc)) {
		if n := min(size, relay.MaxWindow); n > job.Window {
			if ok := p.windows.Reserve(n); ok {
				m.reserved, job.Window = n, n
			}
		}
		if size <= job.Window {
			job.Range = blobfetch.Range{To: size}
		}
	}
	m.window = blobfetch.NewWindow(job, wanted)
	m.relay = relay.New(job, m.window, q.openIngest)
	job.Store = memoryStore{m.relay, q}
	ctx, m.cancel = context.WithCancel(ctx)
	m.running.Go(func() { m.window.Finish(m.run(ctx, job, asksNeighbours, isWhole)) })
	return m
}

func (q blobRequest) openIngest() (*os.File, bool) {
	return q.puller.deps.Layers.OpenIngest(q.desc.Digest)
}

// run downloads job, and records the blob's origin if all of it was verified. mayOffer lets neighbours read the blob
// from this download.
func (m *memoryDownload) run(ctx context.Context, job blobfetch.Job, asksNeighbours, mayOffer bool) error {
	transfer := m.beginTransfer(m.pull != nil)
	if job.Range.From > 0 {
		m.puller.laterParts.add(m.blobRequest, 1)
		defer m.puller.laterParts.add(m.blobRequest, -1)
	}
	var why notes
	defer func() { transfer.End(why.String(), nil) }() // the client's read decides whether the pull has failed
	hooks := transfers.SourceHooks{AddOrigin: m.relay.AddOrigin, Note: why.add, Stats: transfer}
	s := &blobSources{blobRequest: m.blobRequest, SourceHooks: hooks}
	if asksNeighbours {
		s.addPeersInMemory(ctx, job, &m.unseen)
	}
	if mayOffer && s.neighbours != nil {
		if ok := s.neighbours.Want.OfferFrom(m.relay); ok {
			m.offer, s.swarm.want = s.neighbours.Want, s.neighbours.Want
		}
	}
	err := s.run(ctx, job)
	if err == nil && job.Range.Len() == job.Size {
		m.recordVerified(m.relay.OriginOr(access.Origin{}))
	}
	switch {
	case m.offer == nil:
	case err == nil:
		m.offer.MarkVerified()
	default:
		m.offer.End()
		m.offer = nil
		m.relay.Stop()
	}
	return explainDenial(m.who, m.ref.Name(), err)
}

// close ends the download. A verified blob stays available to neighbours for a while.
func (m *memoryDownload) close() {
	m.cancel()
	m.running.Wait()
	if m.offer == nil {
		m.puller.windows.Release(m.reserved)
		return
	}
	m.puller.windows.Linger(m.relay, m.reserved, m.offer.End)
}

// recordVerified records origin for a blob that has passed through memory whole, and has matched its digest. The origin
// then applies to a copy that is already stored. Without one, it applies to the copy that containerd is about to
// commit, which is linked to the cache in the background so that the client does not wait.
func (q blobRequest) recordVerified(origin access.Origin) {
	p, d := q.puller, q.desc.Digest
	if p.HasLayer(q.desc) {
		p.addOrigin(d, origin)
		return
	}
	if !p.deps.Layers.IsEnabled() {
		return
	}
	_, leave, err := p.startProof("link "+access.RequestKey(q.who, q.ref), func(context.Context) error {
		p.addOrigin(d, origin)
		return p.deps.Layers.Link(d, q.desc.Size)
	})
	if err == nil { // without a link, members still get the layer with a sample
		leave()
	}
}

// addPeersInMemory adds neighbours and seeders as sources of job, a download through memory. A whole blob that fits the
// memory buffer can come from any neighbour, and a larger whole blob from members. Otherwise peers are only a last
// resort, and their bytes are verified in an extra pass (see checkedSource).
func (s *blobSources) addPeersInMemory(ctx context.Context, job blobfetch.Job, unseen *atomic.Int64) {
	p, isWhole := s.puller, job.Range.Len() == job.Size
	q := s.blobRequest // a Want outlives the download, so it must not keep s and its window alive
	neighbours := func(membersOnly bool) *site.Finder {
		accepts := func(o access.Origin) bool { return p.readCheck(ctx, q.who, q.ref, q.desc).Arriving(o) }
		return p.deps.Site.WantInMemory(s.desc, p.termsFor(s.who, s.ref, s.desc), membersOnly, accepts).Finder(s.SourceHooks)
	}
	s.swarm = &swarmFinder{blobRequest: s.blobRequest, SourceHooks: s.SourceHooks}
	if isWhole && job.Size <= job.Window {
		s.neighbours = neighbours(false)
		return
	}
	if isWhole && p.deps.Site.HasSecret() {
		s.neighbours = neighbours(true)
	}
	s.lastResort = neighbours(false)
	s.check = func(peer blobfetch.Source) blobfetch.Source { return checkedSource{peer, s.desc, p.checksums, unseen} }
}
