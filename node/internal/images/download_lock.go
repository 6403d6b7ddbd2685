package images

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// lockBlob locks b for downloading. While another download holds the lock, lockBlob reports that download's progress,
// which it reads from partial.
func (d *download) lockBlob(
	ctx context.Context, b image.TorrentBlob, partial *transfers.PartialBlob,
) (unlock func(), err error) {
	for {
		waiting, cancel := context.WithTimeout(ctx, time.Second)
		unlock, err := d.fetcher.deps.Transfers.BlobLock.Lock(waiting, b.Digest.String())
		cancel()
		if err == nil || ctx.Err() != nil {
			return unlock, err
		}
		if p, ok := partial.Progress(); ok {
			d.report(p)
		}
	}
}

// fetchPreemptible downloads blob b. It pauses whenever a container that was started before its image finished
// downloading is waiting for other data. At the start and after each pause, it calls content for a new writer to
// receive b's bytes.
func (d *download) fetchPreemptible(
	ctx context.Context, b image.TorrentBlob, job swarm.Job, content func() io.Writer,
) (swarm.Result, error) {
	all := swarm.Result{FromPeers: map[string]int64{}}
	var done, received int64
	for {
		slotCtx, end := d.fetcher.deps.Transfers.ReadPriority.Acquire(ctx, b.Digest, func() {
			job.Progress(swarm.Progress{Done: done, Moved: time.Now()})
		})
		job.Content = content()
		res, err := FetchBlob(slotCtx, d.fetcher.deps.Seeder, b.Digest, job)
		end()
		for p, n := range res.FromPeers {
			all.FromPeers[p] += n
		}
		if all.Saved += res.Saved; !errors.Is(err, transfers.ErrPreempted) {
			res.FromPeers, res.Saved, res.Resumed = all.FromPeers, all.Saved, max(res.Resumed-received, 0)
			return res, err
		}
		if res.Info == nil {
			continue // preempted before the download started
		}
		job.Info, job.Verified, job.Missing, done = res.Info, res.Have, nil, 0
		for _, e := range res.Have {
			done += e.To - e.From
		}
		for _, n := range res.FromPeers {
			received += n
		}
	}
}
