package mirror

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// A registrySource is the [blobfetch.Source] for a blob's registry.
type registrySource struct {
	download *blobSources
	blob     atomic.Pointer[registryBlob]
	lastErr  atomic.Pointer[error] // the result of the last request that was not canceled
}

func newRegistrySource(s *blobSources) *registrySource {
	r := &registrySource{download: s}
	r.blob.Store(s.puller.newRegistryBlob(s.who, s.ref, s.desc.Size))
	return r
}

func (*registrySource) Info() blobfetch.Info {
	return blobfetch.Info{Kind: blobfetch.Registry, Trusted: true}
}
func (*registrySource) Report(blobfetch.Verdict) {}
func (*registrySource) Close()                   {}

// Open returns once the first byte has arrived.
func (r *registrySource) Open(ctx context.Context, want blobfetch.Range) (blobfetch.Stream, error) {
	d, sent := r.download, time.Now()
	ctx = upstream.WithQueue(upstream.Promptly(ctx), func() func() {
		end := d.Stats.StartPhase(transfers.PhaseQueue)
		return func() {
			end()
			sent = time.Now()
		}
	})
	res, err := r.request(ctx, want)
	if ctx.Err() == nil {
		r.lastErr.Store(&err)
	}
	if err != nil {
		return blobfetch.Stream{}, r.failure(err)
	}
	if waited := time.Since(sent); waited > d.puller.deps.Transfers.PullConfig.Soon {
		d.Note(fmt.Sprintf("the registry needed %s for the first byte", units.Duration(waited)))
	}
	if res.isWhole {
		want = blobfetch.Range{To: d.desc.Size}
	}
	s := d.Stream(res.body, want, res.origin, transfers.PhaseRegistry, func(n int64) {
		d.Stats.AddBytes(transfers.Sources{Upstream: n})
		d.puller.upstreamStats.bytes.Add(n)
	})
	s.IgnoresRanges, s.Latency = res.isWhole, res.took
	return s, nil
}

// lastFailure returns why a download has turned to its last resort. Unless a request has failed, no data is arriving.
func (r *registrySource) lastFailure() error {
	if err := r.lastErr.Load(); err != nil && *err != nil {
		return api.UpstreamError(*err)
	}
	return tags.ErrRegistrySilent
}

// request returns the registry's response for the range want. If a layerProbe has already requested that range, it
// takes over the probe's response. Later requests then reuse the probe's identity and the storage address to which it
// was redirected.
func (r *registrySource) request(ctx context.Context, want blobfetch.Range) (blobResponse, error) {
	d := r.download
	if probe := d.puller.takeProbe(ctx, access.RequestKey(d.who, d.ref), want); probe != nil {
		r.blob.Store(probe.blob)
		return probe.response, nil
	}
	return r.blob.Load().open(ctx, want)
}

// failure wraps a request's error in a [blobfetch.SourceError], which says whether and when the request may be
// repeated.
func (r *registrySource) failure(err error) error {
	f := &blobfetch.SourceError{Err: err}
	switch limit, ok := errors.AsType[*upstream.RateError](err); {
	case ok:
		f.RetryAfter = max(limit.Until.Sub(r.download.puller.deps.Clock.Now()), time.Millisecond)
	case errors.Is(err, api.ErrRegistryRateLimited): // the limits of a client's login are not tracked
		f.RetryAfter = time.Second + rand.N(time.Second/2)
	default:
		f.Permanent = isPermanent(err)
		f.Unavailable = response.Of(err).Status >= http.StatusInternalServerError || upstream.IsAway(err)
	}
	return f
}

// isPermanent reports whether retrying a registry request at once would give the same error.
func isPermanent(err error) bool {
	return errors.Is(err, api.ErrRegistryNotFound) || errors.Is(err, api.ErrRegistryDenied) ||
		errors.Is(err, api.ErrRegistryRateLimited)
}
