package mirror

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/internal/blobfetch"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// A registrySource is the [blobfetch.Source] for a blob's registry.
type registrySource struct {
	download *blobSources
	blob     *registryBlob
}

func (*registrySource) Info() blobfetch.Info {
	return blobfetch.Info{Kind: blobfetch.Registry, Trusted: true}
}
func (*registrySource) Report(blobfetch.Verdict) {}
func (*registrySource) Close()                   {}

// Open waits for the first byte, because some registries send the header long before it.
func (r *registrySource) Open(ctx context.Context, want blobfetch.Range) (blobfetch.Stream, error) {
	d, sent := r.download, time.Now()
	ctx = upstream.WithQueue(upstream.Promptly(ctx), func() func() {
		end := d.stats.StartPhase(transfers.PhaseQueue)
		return func() {
			end()
			sent = time.Now()
		}
	})
	body, origin, isWhole, err := r.blob.open(ctx, want.From, want.To)
	if err != nil {
		return blobfetch.Stream{}, r.failure(err)
	}
	buffered := bufio.NewReader(body)
	if _, err := buffered.Peek(1); err != nil {
		return blobfetch.Stream{}, errors.Join(err, body.Close())
	}
	if waited := time.Since(sent); waited > d.puller.deps.Transfers.PullConfig.Soon {
		d.note(fmt.Sprintf("the registry needed %s for the first byte", units.Duration(waited)))
	}
	if isWhole {
		want = blobfetch.Range{To: d.desc.Size}
	}
	s := d.stream(readCloser{buffered, body}, want, origin, transfers.PhaseRegistry, func(n int64) {
		d.stats.AddBytes(transfers.Sources{Upstream: n})
		d.puller.upstreamStats.bytes.Add(n)
	})
	s.IgnoresRanges = isWhole
	return s, nil
}

// failure says whether and when a request that failed with err may be repeated.
func (r *registrySource) failure(err error) error {
	f := &blobfetch.SourceError{Err: err}
	switch limit, ok := errors.AsType[*upstream.RateError](err); {
	case ok:
		f.RetryAfter = max(limit.Until.Sub(r.download.puller.deps.Clock.Now()), time.Millisecond)
	case errors.Is(err, upstream.ErrRateLimited): // the limits of a client's login are not tracked
		f.RetryAfter = time.Second + rand.N(time.Second/2)
	default:
		f.Permanent = isPermanent(err)
	}
	return f
}

// isPermanent reports whether retrying a registry request at once would give the same error.
func isPermanent(err error) bool {
	return errors.Is(err, upstream.ErrNotFound) || errors.Is(err, upstream.ErrDenied) ||
		errors.Is(err, upstream.ErrRateLimited)
}

// readCloser combines a Reader with the Closer of its underlying stream.
type readCloser struct {
	io.Reader
	io.Closer
}
