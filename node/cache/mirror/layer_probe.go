package mirror

import (
	"context"
	"io"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// probeLinger is how long a probe's response waits for the layer's download.
const probeLinger = 10 * time.Second

// A layerProbe is the first request of a layer's download, sent early to see whether the registry serves the layer. Its
// response stays unread until the download takes it over, and is dropped if none follows. A separate request would be
// simpler, but some mirrors download the whole layer for every request. A layer has one probe at a time, however many
// repositories list it.
type layerProbe struct {
	key      string
	blob     *registryBlob
	want     blobfetch.Range
	answered chan struct{} // closed once response is set
	response blobResponse
	isTaken  atomic.Bool
	close    context.CancelFunc
}

// probeRegistry checks that ref's registry serves layer l. It returns ErrRegistrySilent if the registry takes long to
// respond and another node has l.
func (p *Puller) probeRegistry(
	ctx context.Context, who access.Requester, ref upstream.Ref, l, config image.Descriptor,
) error {
	ctx, stop := p.untilOtherSource(ctx, who, ref, l)
	defer stop()
	key := access.RequestKey(who, ref)
	from := min(blobfetch.Saved(p.deps.Blobs.Partial(l.Digest), l.Size).End(0), max(l.Size-1, 0))
	if from > 0 && p.isDownloading(func(d *layerDownload) bool { return access.RequestKey(d.who, d.ref) == key }) {
		return nil
	}
	isDownloading := p.isDownloading(func(d *layerDownload) bool { return d.desc.Digest == l.Digest })
	// Keep a whole response open only if this node will probably read it. Neighbours that pull at once all probe, but
	// only one of them downloads from the registry. The others would waste the bytes in flight.
	if isDownloading || l.Size == 0 || p.isInContainerd(l) || p.deps.Site.HasNeighbours() {
		return p.probeByte(ctx, who, ref, l, config, from)
	}
	probe := &layerProbe{
		key:      key,
		blob:     p.newRegistryBlob(who, ref, l.Size),
		want:     blobfetch.Range{From: from, To: l.Size},
		answered: make(chan struct{}),
	}
	task, leave, err := p.probes.Join(l.Digest.String(), func() *layerProbe { return probe }, probe.run)
	if err != nil { // too many responses are waiting
		return p.probeByte(ctx, who, ref, l, config, from)
	}
	if task.Value.key != key { // its response says nothing about this repository and login
		leave()
		return p.probeByte(ctx, who, ref, l, config, from)
	}
	defer leave()
	select {
	case <-task.Value.answered:
		return nil
	case <-task.Done:
		return task.Err
	case <-ctx.Done():
		return wrapTimeout(ctx, context.Cause(ctx))
	}
}

// probeByte checks that the registry serves layer l, by requesting its byte at off. For a large layer, it requests the
// first byte of the image's config instead.
func (p *Puller) probeByte(
	ctx context.Context, who access.Requester, ref upstream.Ref, l, config image.Descriptor, off int64,
) error {
	if l.Size > p.policy.MinSplit {
		ref.Digest, off = config.Digest, 0
	}
	body, _, err := p.requestBlob(ctx, who, ref, ref.Digest, off, off+1)
	if err != nil {
		return wrapTimeout(ctx, err)
	}
	return body.Close()
}

func (p *Puller) isDownloading(match func(*layerDownload) bool) bool {
	task, leave, ok := p.layers.Find(match)
	if !ok {
		return false
	}
	defer leave()
	return !task.IsDone()
}

// run sends the request, and keeps its response until that is closed, or nobody has wanted it for probeLinger.
func (l *layerProbe) run(ctx context.Context, _ *transfers.Task[*layerProbe]) (err error) {
	ctx, l.close = context.WithCancel(ctx)
	defer l.close()
	if l.response, err = l.blob.open(ctx, l.want); err != nil {
		return err
	}
	close(l.answered)
	<-ctx.Done()
	if wasTaken := l.isTaken.Swap(true); !wasTaken {
		_ = l.response.body.Close() // unread
	}
	return nil
}

// takeProbe hands a waiting probe over to a download, or returns nil if none has the range want and this key, which is
// an [access.RequestKey]. The caller must close the body of the probe's response, whose reads end with ctx.
func (p *Puller) takeProbe(ctx context.Context, key string, want blobfetch.Range) *layerProbe {
	task, leave, ok := p.probes.Find(func(l *layerProbe) bool { return l.key == key && l.want == want && l.isAnswered() })
	if !ok {
		return nil
	}
	l := task.Value
	if wasTaken := l.isTaken.Swap(true); wasTaken {
		leave()
		return nil
	}
	stop := context.AfterFunc(ctx, l.close)
	l.response.body = probeBody{l.response.body, func() {
		stop()
		l.close()
		leave()
	}}
	return l
}

type probeBody struct {
	io.ReadCloser
	release func()
}

func (b probeBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}

func (l *layerProbe) isAnswered() bool {
	select {
	case <-l.answered:
		return true
	default:
		return false
	}
}
