package mirror

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/blobfetch"
)

// A memoryDownload gets a window of up to maxWindow bytes while windowBudget lasts, and blobfetch.MinWindow after that.
const maxWindow, windowBudget = 32 << 20, 128 << 20

// A memoryDownload passes a blob on to one client, without storing it.
type memoryDownload struct {
	window *blobfetch.Window
	unseen *atomic.Int64 // see checkedSource
	close  func()
}

// startInMemory starts the download of the range wanted. Its sources depend on what can be verified in time:
//
//	a blob that fits the window   any neighbour; its bytes wait until the digest has matched
//	all of a larger blob          members of a site with a secret; only the end waits
//	a part of a larger blob       the registry
//	a blob that is stored         the registry alone, which proves that the requester may read it
//
// If the registry is down, a blob that is not stored can come from any neighbour or seeder; see checkedSource.
func (q blobRequest) startInMemory(ctx context.Context, wanted blobfetch.Range) *memoryDownload {
	p, size := q.puller, q.desc.Size
	asksNeighbours, isWhole := !p.hasLayer(q.desc), wanted.Len() == size
	job := blobfetch.Job{Size: size, Range: wanted, Window: blobfetch.MinWindow}
	var reserved int64
	if isWhole || asksNeighbours && size <= maxWindow && p.neighboursStore(ctx, q.who, q.ref, q.desc) {
		if n := min(size, maxWindow); n > job.Window && p.windows.TryAcquire(n) {
			reserved, job.Window = n, n
		}
		if size <= job.Window {
			job.Range = blobfetch.Range{To: size}
		}
	}
	window := blobfetch.NewWindow(job, wanted)
	job.Store = window
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	unseen := new(atomic.Int64)
	running.Go(func() { window.Finish(q.runInMemory(ctx, job, asksNeighbours, unseen)) })
	return &memoryDownload{window, unseen, func() {
		cancel()
		running.Wait()
		p.windows.Release(reserved)
	}}
}

func (q blobRequest) runInMemory(
	ctx context.Context, job blobfetch.Job, asksNeighbours bool, unseen *atomic.Int64,
) error {
	p, transfer := q.puller, q.beginTransfer(q.pull != nil)
	var why notes
	defer func() { transfer.End(why.String(), nil) }() // the client's read decides whether the pull has failed
	var origin *access.Origin
	s := &blobSources{blobRequest: q, sourceHooks: sourceHooks{note: why.add, stats: transfer}}
	s.addOrigin = func(o access.Origin) error {
		if origin != nil {
			o = access.Mix(*origin, o)
		}
		origin = &o
		return nil
	}
	if asksNeighbours {
		s.addPeersInMemory(ctx, job, unseen)
	}
	err := s.run(ctx, job)
	if err == nil && job.Range.Len() == job.Size && p.hasLayer(q.desc) {
		p.addOrigin(q.desc.Digest, *origin) // the download proves the stored copy
	}
	return explainDenial(q.who, q.ref.Name(), err)
}

// addPeersInMemory lets job use neighbours and seeders, as startInMemory describes.
func (s *blobSources) addPeersInMemory(ctx context.Context, job blobfetch.Job, unseen *atomic.Int64) {
	p, isWhole := s.puller, job.Range.Len() == job.Size
	neighbours := func(membersOnly bool) *neighbourFinder {
		w := p.deps.Site.newWant(s.desc, p.termsFor(s.who, s.ref, s.desc), nil)
		w.membersOnly = membersOnly
		w.accepts = func(o access.Origin) bool { return p.readCheck(ctx, s.who, s.ref, s.desc).Arriving(o) }
		return &neighbourFinder{sourceHooks: s.sourceHooks, want: w}
	}
	s.swarm = &swarmFinder{blobRequest: s.blobRequest, sourceHooks: s.sourceHooks}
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
