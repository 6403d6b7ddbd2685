package retention

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

type fakeFetcher struct {
	n      *testNode
	delay  time.Duration // how long an attempt takes
	err    error         // how it ends
	active atomic.Int64

	mu    sync.Mutex
	calls []fetchCall
}

type fetchCall struct {
	api.FetchRequest
	at time.Time
}

func (f *fakeFetcher) attempts() []fetchCall {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.calls)
}

func (f *fakeFetcher) Fetch(ctx context.Context, req api.FetchRequest, opts pull.Options) (api.Fetched, error) {
	f.mu.Lock()
	f.calls = append(f.calls, fetchCall{req, time.Now()})
	f.mu.Unlock()
	f.active.Add(1)
	defer f.active.Add(-1)
	img := f.n.find(req.Target)
	switch {
	case !retry.Sleep(ctx, f.delay):
		return api.Fetched{}, ctx.Err()
	case img.dead:
		retry.Sleep(ctx, time.Minute)
		return api.Fetched{}, api.ErrTimeout
	case f.err != nil:
		return api.Fetched{}, f.err
	case img.Digest == "":
		return api.Fetched{}, api.ErrNotFound
	case img.untrusted && opts.SkipRules == 0:
		return api.Fetched{}, errUntrusted
	}
	if opts.OnFetched != nil {
		opts.OnFetched(img.infohash)
	}
	return api.Fetched{
		Digest:   img.Digest.String(),
		Author:   string(img.Author),
		Magnet:   metainfo.Magnet{Infohash: img.infohash, Name: img.Repo + ":" + img.Tag}.String(),
		Size:     img.Size,
		Platform: req.Platform,
	}, f.n.store(ctx, img)
}

func (f *fakeFetcher) Download(ctx context.Context, _ upstream.Ref, d digest.Digest, _ string, o pull.Options) error {
	_, err := f.Fetch(ctx, api.FetchRequest{Target: d.String()}, o)
	return err
}

func (*fakeFetcher) CheckOwner(context.Context, upstream.Ref, digest.Digest) error { return nil }
