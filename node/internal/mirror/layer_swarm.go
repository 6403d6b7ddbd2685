package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// fallbackBudget is how long to search for peers when the registry has failed.
const fallbackBudget = 5 * time.Second

// searchBudget returns how long to search for the peers that have a layer.
func (p *Puller) searchBudget(registryDown bool) time.Duration {
	if registryDown {
		return fallbackBudget
	}
	return p.deps.Transfers.PullConfig.SwarmBudget
}

// retrySwarm tries to download the layer over BitTorrent, and retries as long as the attempts make progress. After
// corrupt content, it retries up to maxCorruptAttempts times.
func (l *layerDownload) retrySwarm(ctx context.Context, stall *transfers.Stall) error {
	had := int64(-1)
	for tries := 0; ; tries++ {
		have, err := l.fromSwarm(ctx, stall, true, l.fetchTorrent)
		n := bytesOf(have)
		if err == nil || ctx.Err() != nil || tries >= maxCorruptAttempts ||
			n <= had && !errors.Is(err, swarm.ErrWrongContent) {
			return err
		}
		if n > had {
			had, tries = n, 0
		}
	}
}

// fromSwarm tries to download the blob by calling fetch for its torrent. On failure it returns the ranges that reached
// the partial file. It requests small blobs from peers only if the registry is unavailable.
func (l *layerDownload) fromSwarm(
	ctx context.Context, stall *transfers.Stall, registryDown bool,
	fetch func(context.Context, swarm.Job) (swarm.Result, error),
) ([]swarm.Extent, error) {
	x := l.puller
	if x.deps.Swarm == nil || x.deps.Net == nil {
		return nil, ErrNoHolders
	}
	if x.deps.Pause.Active() {
		l.setReason("traffic with peers is paused")
		return nil, ErrNoHolders
	}
	small := l.desc.Size < images.MinProvidedBlobSize
	if small && !registryDown {
		l.setReason("strangers are not asked for small blobs")
		return nil, ErrNoHolders
	}
	swarms := x.publicImagesWith(l.ref.Name(), l.desc.Digest)
	if len(swarms) == 0 {
		l.setReason("nobody has released or shared it, so only neighbours are asked for it")
		return nil, ErrNoHolders
	}
	if small {
		return nil, l.fromHolders(ctx, swarms)
	}
	found, err := x.deps.HolderFinder.Layer(ctx, l.desc, x.searchBudget(registryDown), l.badTorrents)
	if err != nil {
		l.setReason(ErrNoHolders.Error())
		return nil, err
	}
	if err := l.addOrigin(x.swarmOrigin(l.ref)); err != nil {
		return nil, err
	}
	grown := transfers.OnAdvance(stall.Progressed)
	job := swarm.Job{
		Infohash: found.Infohash, Info: found.Info, Name: l.desc.Digest.Encoded(), Size: l.desc.Size,
		Partial: x.deps.Blobs.Partial(l.desc.Digest), Peers: peers.PeerStrings(found.Peers),
		Patience: x.deps.Transfers.PullConfig.SwarmPatience, TakeOnly: true, Near: l.partial.ReadOffset,
		Progress: func(p swarm.Progress) {
			grown(transfers.Progress{Step: "fetch", Done: p.Done})
		},
	}
	if found.Trusted {
		job.Content = l.partial.VerifiedWriter() // pieces of an untrusted torrent must wait for the digest check
	}
	stall.PauseWhile(x.deps.Pause.Active)
	res, err := fetch(ctx, job)
	stall.PauseWhile(nil)
	if err != nil {
		return l.onSwarmFailure(found.Infohash, res, err), err
	}
	if err := l.adopt(res.Digest); err != nil {
		return nil, err
	}
	if !x.deps.Seeder.MayServeBlob(ctx, l.desc.Digest) {
		x.deps.Swarm.Unseed(found.Infohash)
	}
	return nil, x.deps.Store.PutTorrent(store.Torrent{
		Infohash: found.Infohash.String(),
		Kind:     store.LayerTorrent,
		Digest:   l.desc.Digest,
		Size:     l.desc.Size,
		Info:     res.Info,
	})
}

// fetchTorrent runs a swarm download, and attributes its time and bytes to peers in the list of pulls.
func (l *layerDownload) fetchTorrent(ctx context.Context, job swarm.Job) (swarm.Result, error) {
	defer l.transfer.StartPhase(transfers.PhasePeers)()
	counted := int64(0)
	countUpTo := func(n int64) {
		if n > counted {
			l.transfer.AddBytes(transfers.Sources{Peers: n - counted})
			counted = n
		}
	}
	// Progress includes the bytes found on disk, so a resumed download is counted only at its end.
	if info, err := os.Stat(job.Partial); err != nil || info.Size() == 0 {
		report := job.Progress
		job.Progress = func(p swarm.Progress) {
			countUpTo(p.Done)
			report(p)
		}
	}
	l.swarmBytes.Store(0)
	job.Reached = l.swarmBytes.Store
	res, err := images.FetchBlob(ctx, l.puller.deps.Seeder, l.desc.Digest, job)
	total := int64(0)
	for _, n := range res.FromPeers {
		total += n
	}
	countUpTo(total)
	return res, err
}

// onSwarmFailure records why the download of torrent ih failed, and penalizes peers that sent wrong content. It returns
// the usable ranges of the partial file.
func (l *layerDownload) onSwarmFailure(ih metainfo.Infohash, res swarm.Result, err error) []swarm.Extent {
	switch {
	case errors.Is(err, swarm.ErrWrongContent):
		for p := range res.FromPeers {
			if id, err := peer.Decode(p); err == nil {
				l.puller.deps.Peers.Penalize(id, reputation.BadPiece)
			}
		}
		l.badTorrents = append(l.badTorrents, ih)
		l.partial.Restart()
		l.setReason("peers sent other content")
		return nil
	case errors.Is(err, errSwarmSlow):
		l.setReason(errSwarmSlow.Error())
	default:
		l.setReason(fmt.Sprintf("the swarm stalled after %s, the registry continues", units.Bytes(bytesOf(res.Have))))
	}
	return res.Have
}

func bytesOf(have []swarm.Extent) (n int64) {
	for _, e := range have {
		n += e.To - e.From
	}
	return n
}
