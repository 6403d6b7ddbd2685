package transfers

import (
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// rateSamples is how many samples, one a second, the rate of a running pull covers.
const rateSamples = 4

// A progressSample is how many bytes a client had received at some time.
type progressSample struct {
	at   time.Time
	done int64
}

// StartSending records that the response has bytes of a blob with the given size. isStored is false while the blob is
// still downloading.
func (c *Client) StartSending(size int64, isStored bool) {
	if c.blob == nil {
		return
	}
	c.blob.size.Store(size)
	if !isStored {
		c.blob.isStreamed.Store(true)
	}
}

// AddSent records that the response has sent n more bytes. It takes no lock.
func (c *Client) AddSent(n int64) {
	if c.blob != nil {
		c.sending += n
		c.blob.sending.Add(n)
	}
}

// received returns how many bytes of the blob the client got in requests that have ended, and in all.
func (b *blobProgress) received() (ended, all int64) {
	ended = blobfetch.Set(b.sent).Len()
	return ended, min(ended+b.sending.Load(), b.size.Load())
}

// liveRecord returns the record of a running pull, with its progress and rate. The caller holds mu.
func (o *TrackedPull) liveRecord(now time.Time) api.PullRecord {
	r := o.record(now)
	var streamed, sendingStored int64
	for _, b := range o.progress.blobs {
		ended, all := b.received()
		r.Done, r.Total = r.Done+all, r.Total+b.size.Load()
		if b.isStreamed.Load() {
			streamed += all
		} else {
			sendingStored += max(all-ended, 0)
		}
	}
	if o.registry == ReleasedLabel { // its download reports the sources only at the end
		r.FromPeers = max(r.FromPeers, streamed)
	} else {
		r.FromDisk += sendingStored
	}
	since := progressSample{at: o.Started}
	if len(o.samples) == rateSamples {
		since = o.samples[0]
	}
	if elapsed := now.Sub(since.at); elapsed >= time.Millisecond {
		r.Rate = int64(float64(max(r.Done-since.done, 0)) / elapsed.Seconds())
	}
	return r
}

// sampleProgress records the progress of all running pulls, for their rates.
func (p *PullList) sampleProgress() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	for _, o := range p.list {
		if o.State != api.PullRunning {
			continue
		}
		sample := progressSample{at: now}
		for _, b := range o.progress.blobs {
			_, all := b.received()
			sample.done += all
		}
		o.samples = append(o.samples[max(0, len(o.samples)+1-rateSamples):], sample)
	}
}
