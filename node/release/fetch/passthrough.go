package fetch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A LayerOpener reads layers from peers without using the disk.
type LayerOpener func(
	ctx context.Context, peer string, ih metainfo.Infohash, d digest.Digest, size int64,
) (LayerStream, error)

// A LayerStream reads one layer from one peer, as a swarm.LayerReader does.
type LayerStream interface {
	BytesAt(off int64) ([]byte, error)
	io.Closer
}

// A holderReader reads a layer in order from one holder after another. Its stream ends with ctx.
type holderReader struct {
	ctx      context.Context
	open     func(peer.ID) (LayerStream, error)
	holders  func() []peer.ID
	patience time.Duration // how long a read tries again
	size     int64
	off      int64

	stream   LayerStream // nil between holders
	from     peer.ID
	liars    []peer.ID
	failures peers.Failures
}

// StreamLayer reads layer from offset on without storing it. It fails once none of holders sends it. Cancel ctx to
// close it.
func (f *Fetcher) StreamLayer(ctx context.Context, layer image.TorrentBlob, offset int64, holders []peer.ID) io.Reader {
	return &holderReader{
		ctx:     ctx,
		open:    func(p peer.ID) (LayerStream, error) { return f.openLayer(ctx, p, layer) },
		holders: func() []peer.ID { return holders },
		size:    layer.Size,
		off:     offset,
	}
}

func (f *Fetcher) openLayer(ctx context.Context, p peer.ID, layer image.TorrentBlob) (LayerStream, error) {
	if f.deps.LayerOpener == nil {
		return nil, api.ErrOffline
	}
	ih, err := metainfo.ParseInfohash(layer.Infohash)
	if err != nil {
		return nil, err
	}
	return f.deps.LayerOpener(ctx, p.String(), ih, layer.Digest, layer.Size)
}

func (r *holderReader) Read(b []byte) (int, error) {
	if r.off >= r.size {
		return 0, io.EOF
	}
	var tried []peer.ID
	isLeft := func(p peer.ID) bool { return !slices.Contains(tried, p) && !slices.Contains(r.liars, p) }
	for began := time.Now(); r.ctx.Err() == nil; {
		var err error
		if r.stream != nil {
			var got []byte
			if got, err = r.stream.BytesAt(r.off); err == nil || errors.Is(err, swarmdefs.ErrWrongContent) {
				n := copy(b, got)
				r.off += int64(n)
				return n, err
			}
			r.failures.Record(r.from.String(), err)
			_ = r.stream.Close() // read-only
			if r.stream = nil; errors.Is(err, metainfo.ErrWrongPiece) {
				r.liars = append(r.liars, r.from)
			}
		}
		all := r.holders()
		switch i := slices.IndexFunc(all, isLeft); {
		case i >= 0:
			r.from, tried = all[i], append(tried, all[i])
			r.stream, err = r.open(r.from)
			r.failures.Record(r.from.String(), err)
		case time.Since(began) >= r.patience:
			return 0, r.failures.Explain(fmt.Errorf("%w: no holder sends the layer", api.ErrTimeout))
		case retry.Sleep(r.ctx, peers.LookupInterval):
			tried = nil
		}
	}
	return 0, context.Cause(r.ctx)
}

// A smallLayer is the LayerStream of a layer that came in one response.
type smallLayer []byte

func (l smallLayer) BytesAt(off int64) ([]byte, error) { return l[off:], nil }
func (smallLayer) Close() error                        { return nil }

// An arrivingLayer is the result of [transfers.Transfers.OpenPartial].
type arrivingLayer interface {
	transfers.Content
	ExpectRange(from, to int64)
	Await(context.Context) error
	Unseen() int64
	Rests() bool
}

// A deliveredLayer follows a delivery. If that runs out of space, it passes the rest of the layer on from holders.
type deliveredLayer struct {
	arrivingLayer // also keeps the offset
	ctx           context.Context
	fetcher       *Fetcher
	preview       *preview
	layer         image.TorrentBlob
	pull          *transfers.TrackedPull // may be nil

	noSpace error // the delivery's error; the other fields are set with it
	own     *holderReader
	stop    func()
}

func (l *deliveredLayer) Read(b []byte) (n int, err error) {
	if l.own == nil {
		if n, err = l.arrivingLayer.Read(b); !api.IsFull(err) {
			return n, err
		}
		if err := l.passOn(err); err != nil {
			return 0, err
		}
	}
	l.own.off, _ = l.Seek(0, io.SeekCurrent) // only negative offsets fail
	n, err = l.own.Read(b)
	_, _ = l.Seek(int64(n), io.SeekCurrent)
	l.fetcher.deps.Transfers.PullList.AddBytes(l.pull, transfers.Sources{Peers: int64(n)})
	if errors.Is(err, api.ErrTimeout) {
		err = fmt.Errorf("%w; passing it on: %v", l.noSpace, err)
	}
	return n, err
}

// passOn starts to look for holders, and for a revocation of the release.
func (l *deliveredLayer) passOn(noSpace error) error {
	f := l.fetcher
	t, c := l.preview.release()
	ih, err := infohashOf(c.Release)
	if err != nil {
		return err
	}
	if !f.mayServe(l.ctx, c.Author, ih) {
		return fmt.Errorf("%w: %s", api.ErrNotFound, l.layer.Digest)
	}
	f.log.Warn("passing on a blob without saving it", "digest", l.layer.Digest, "err", noSpace)
	ctx, refuse := context.WithCancelCause(l.ctx)
	dl := f.newDownload(ctx, ih, transfers.Reporter(nil))
	for _, p := range c.holders {
		dl.holders.Add(p)
	}
	dl.lookups.Go(func() { dl.watchRevocation(dl.ctx, t, c, refuse) })
	open := func(p peer.ID) (LayerStream, error) {
		if l.layer.Size > peers.MaxDirectLayer {
			return f.openLayer(ctx, p, l.layer)
		}
		doc, err := dl.requestBlob(ctx, p, l.layer.Digest, l.layer.Size)
		if err != nil {
			return nil, err
		}
		return smallLayer(doc.Data), nil
	}
	patience := f.deps.Transfers.PullConfig.Patience
	l.own = &holderReader{ctx: ctx, open: open, holders: dl.holders.All, patience: patience, size: l.layer.Size}
	l.noSpace, l.stop = noSpace, func() {
		refuse(nil) // also ends the stream
		dl.close()
	}
	return nil
}

func (l *deliveredLayer) Close() error {
	if l.stop != nil {
		l.stop()
	}
	return l.arrivingLayer.Close()
}
