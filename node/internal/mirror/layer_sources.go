package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// errSwarmSlow cancels a swarm download for which there is a faster source.
var errSwarmSlow = errors.New("peers were too slow")

// fromFastest downloads the blob from the swarm as long as that keeps up with the registry, and the rest from
// neighbours or the registry. If it fails, have lists the ranges of the partial file that came from the swarm.
// registryDown means that the registry is known to be unreachable.
func (l *layerDownload) fromFastest(
	ctx context.Context, stall *transfers.Stall, registryDown bool,
) (have []swarm.Extent, err error) {
	x := l.puller
	switch {
	case registryDown:
	case x.resumeOffset(l.desc) > 0: // a swarm download that is canceled early would lose this data
		return nil, l.fromRegistry(ctx, nil, stall)
	case x.slowSwarms.Active(l.ref.Name(), time.Now()):
		l.setReason(errSwarmSlow.Error())
		return nil, l.fromRegistry(ctx, nil, stall)
	}
	headStartEnd := time.Now().Add(x.deps.Transfers.PullConfig.SwarmBudget)
	defer l.dropWinner()
	have, err = l.fromSwarm(ctx, stall, registryDown, func(ctx context.Context, job swarm.Job) (swarm.Result, error) {
		return l.fetchRacing(ctx, job, time.Until(headStartEnd))
	})
	if err == nil {
		return nil, nil
	}
	if errors.Is(err, errSwarmSlow) && !l.isWorthKeeping(have) {
		if err := l.restart(true); err != nil {
			return nil, err
		}
		return nil, l.fromRegistry(ctx, nil, stall)
	}
	l.dropWinner()
	return have, l.fromRegistry(ctx, have, stall)
}

// isWorthKeeping reports whether keeping have, the byte ranges already received from peers, saves enough over
// downloading the blob from its start. Only a download from the start can be streamed to clients and nearby nodes
// while it runs.
func (l *layerDownload) isWorthKeeping(have []swarm.Extent) bool {
	saved := l.desc.Size - bytesOf(transfers.Gaps(have, l.desc.Size))
	if w := l.winner; w != nil {
		if w.neighbour != "" {
			return false
		}
		saved -= w.buffered
	}
	return saved > l.desc.Size/8
}

// raceWinner is an open layer download, from the registry or a nearby node, that replaces a slower BitTorrent
// download.
type raceWinner struct {
	*blobStream
	cancel context.CancelFunc // interrupts reads
}

// fetchRacing runs a swarm download, and compares it with the registry after headStart. If the swarm is slower, it
// returns errSwarmSlow, and may leave the faster stream in l.winner.
func (l *layerDownload) fetchRacing(ctx context.Context, job swarm.Job, headStart time.Duration) (swarm.Result, error) {
	fetching, stopFetch := context.WithCancelCause(ctx)
	defer stopFetch(nil)
	racing, stopRace := context.WithCancel(ctx)
	race := swarmRace{
		swarmBytes: l.swarmBytes.Load,
		open:       l.openTrial,
		onLost: func(wasted int64) {
			l.countUpstream(wasted)
			l.lan.want.Withdraw()
		},
	}
	result := make(chan *blobStream)
	go func() {
		winner, beaten := race.run(racing, headStart)
		if beaten {
			stopFetch(errSwarmSlow)
		}
		result <- winner
	}()
	res, err := l.fetchTorrent(fetching, job)
	if errors.Is(err, errSwarmSlow) {
		l.puller.slowSwarms.Set(l.ref.Name(), time.Now().Add(raceTTL))
	} else {
		stopRace()
	}
	if winner := <-result; winner != nil {
		l.winner = &raceWinner{winner, stopRace}
	} else {
		stopRace()
	}
	return res, err
}

// openTrial requests the whole blob from a neighbour or the registry, to compare that source's speed with the running
// BitTorrent download.
func (l *layerDownload) openTrial(ctx context.Context) (*blobStream, error) {
	if s := l.openNeighbour(ctx, 0); s != nil {
		return s, nil
	}
	body, origin, err := l.puller.awaitBlob(ctx, l.who, l.ref, l.desc, 0, l.desc.Size)
	if err != nil {
		return nil, err
	}
	return &blobStream{ReadCloser: timedBody{body, l.transfer.StartPhase(transfers.PhaseRegistry)}, origin: origin}, nil
}

// timedBody is a response body that, when closed, stops the timer that measures the download for the pull's
// statistics.
type timedBody struct {
	io.ReadCloser
	endPhase func()
}

func (b timedBody) Close() error {
	b.endPhase()
	return b.ReadCloser.Close()
}

// dropWinner closes the stream that was opened to replace a slow BitTorrent download, if it was never used.
func (l *layerDownload) dropWinner() {
	if w := l.winner; w != nil {
		l.winner = nil
		w.cancel()
		_ = w.Close() // read-only
		l.countUpstream(w.buffered)
		l.lan.want.Withdraw()
	}
}

// open requests gap, a missing byte range of the layer, from a nearby node or, failing that, from the registry. The
// stream may start before gap, for example to verify bytes that nearby nodes sent. Nearby nodes are asked only if
// inOrder is set, meaning that the layer is downloaded sequentially. If whole is set, the registry is asked, from byte
// 0.
func (l *layerDownload) open(ctx context.Context, gap swarm.Extent, inOrder, whole bool) (*blobStream, error) {
	if w := l.winner; w != nil {
		l.winner = nil
		context.AfterFunc(ctx, w.cancel)
		return w.blobStream, nil
	}
	if inOrder && !whole {
		waited := l.transfer.StartPhase(transfers.PhaseIdle)
		s := l.openNeighbour(ctx, gap.From)
		waited()
		if s != nil {
			return s, nil
		}
	}
	from := gap.From
	if shown, _, _ := l.partial.State(); inOrder && l.lan.unverified && from-shown <= transfers.SmallGap {
		from = min(from, shown)
	}
	if whole {
		from = 0
	}
	return l.openRegistry(ctx, from, gap.To)
}

// openNeighbour requests the blob from offset at. It returns nil if no neighbour sends it.
func (l *layerDownload) openNeighbour(ctx context.Context, at int64) *blobStream {
	p := l.lan.want.OpenFromNeighbour(ctx, at)
	if p == nil {
		return nil
	}
	if p.isComplete && !l.puller.isUnreachable(l.ref) {
		p.minRate = l.minRate(p)
	}
	l.lan.latest = p
	return &blobStream{ReadCloser: p, neighbour: p.Peer, origin: p.Origin, from: at}
}

// openRegistry requests the byte range [from, to) from the registry, and waits for the first byte. If that takes long
// and another node has the blob, it returns errRegistrySilent, unless the registry already failed in this download.
func (l *layerDownload) openRegistry(ctx context.Context, from, to int64) (*blobStream, error) {
	if !l.registryFailed {
		var stop func()
		ctx, stop = l.puller.untilOtherSource(ctx, l.who, l.ref, l.desc)
		defer stop()
	}
	sent := time.Now()
	queued := func() func() {
		end := l.transfer.StartPhase(transfers.PhaseQueue)
		return func() {
			end()
			sent = time.Now()
		}
	}
	body, origin, err := l.puller.awaitBlob(upstream.WithQueue(ctx, queued), l.who, l.ref, l.desc, from, to)
	if err != nil {
		return nil, wrapTimeout(ctx, err)
	}
	if waited := time.Since(sent); waited > l.puller.deps.Transfers.PullConfig.Soon {
		l.setReason(fmt.Sprintf("the registry needed %s for the first byte", units.Duration(waited)))
	}
	return &blobStream{ReadCloser: body, origin: origin, from: from}, nil
}

// withoutRegistry continues a layer download after the registry failed with err. It tries nearby nodes that were
// skipped as slow or unresponsive, and a longer search for peers. have and the result list the byte ranges received
// over BitTorrent, before and after the call.
func (l *layerDownload) withoutRegistry(
	ctx context.Context, stall *transfers.Stall, have []swarm.Extent, err error,
) ([]swarm.Extent, error) {
	l.setReason("the registry failed: " + err.Error())
	l.registryFailed = true
	switch {
	case l.puller.neighboursStore(ctx, l.who, l.ref, l.desc):
		if len(have) > 0 { // neighbours send only in order
			if err := l.restart(true); err != nil {
				return nil, err
			}
		}
		l.lan.want.AskAll()
		have, err = nil, l.fromRegistry(ctx, nil, stall)
	case errors.Is(err, errRegistrySilent):
		have, err = l.fromFastest(ctx, stall, true)
	}
	if isUpstreamError(err) && ctx.Err() == nil && l.retrySwarm(ctx, stall) == nil {
		return nil, nil
	}
	return have, err
}
