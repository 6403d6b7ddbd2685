package registry

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/semaphore"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/views"
	"github.com/dockchains/dockchain/node/kv"
)

// Exchange is what the registry needs of the roads. One that is [Lists] too has the names
// listed that were not pushed here.
type Exchange interface {
	// OwnerOf tells whose names with this first component are.
	OwnerOf(first string) (authorlog.Owner, error)
	// Released tells whether this node's ledger has a release of a reference.
	Released(ctx context.Context, ref string) (bool, error)
	Publish(ctx context.Context, req images.PublishRequest, report func(transfers.Progress)) (images.Published, error)
	// Pull gives the root of a reference that was not pushed here.
	Pull(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error)
	// OpenContent opens a blob of an image that was pulled by this name.
	OpenContent(ctx context.Context, name string, d digest.Digest) (transfers.Content, error)
}

// Counter is an Exchange that counts what clients get by a name that was not pushed here. Here
// says that it had not to be waited for.
type Counter interface {
	Gives(name string, here bool) (count func(n int64))
}

// Observer is told what clients did. Of a push, mount and delete it returns when
// the event is durable; of a pull at once.
type Observer interface {
	Observe(ctx context.Context, e views.RegistryEvent)
}

// Guests may have what other registries give to anybody.
type Guests interface {
	IsGuest(req *http.Request) bool
	// AdmitGuest is nil for a tag or digest of HOST/REPO that anybody may have. Its lists, for which
	// reference is "", are asked for with the context that it gives.
	AdmitGuest(ctx context.Context, name, reference string) (context.Context, error)
}

// Config is what the registry stands on and what it allows.
type Config struct {
	Blobs    *blobs.Store
	Bucket   kv.Bucket
	Exchange Exchange
	// Pulls is the node's pull service. Other programs leave it nil, and pulls then go through Exchange.
	Pulls puller
	// Referrers is asked what refers to images beside what was pushed here; nil: nobody.
	Referrers Referrers
	Observer  Observer // nil: nobody
	// Guests are clients that other registries give nothing by this node's logins; nil: nobody is one.
	Guests Guests
	// Starter lets podman on this machine start images early; nil: nobody does.
	Starter Starter
	// IsOwn tells whether a host, as names of images begin with, is this registry; nil: those
	// that clients reach it by.
	IsOwn func(host string) bool
	Log   *slog.Logger
	// Prefix is the name of the private network that this registry belongs to. It may stand before every name.
	Prefix string
	// Further finds the registry of another network on this node; nil and no error: there is none of that name.
	Further func(network string) (http.Handler, error)

	// Uploads bound what is not finished.
	Uploads blobs.UploadLimits
	// Requests is how many are served at once, but for /v2/; more are answered 429.
	// Default 1024.
	Requests int
	// Manifests is how many bytes of manifests are held in memory at once; requests
	// wait for their turn. Default 64 MiB.
	Manifests int64
	// Page is the most entries of a list in one answer, whatever n says. Default
	// 1000.
	Page int
	// Stall is how long a client may take for 64 KiB it sends, or 512 KiB it takes.
	// Default a minute.
	Stall time.Duration
	// First is how long a client that has this node as a mirror of a registry waits for
	// the first byte of a manifest or blob, before it is sent on to the registry itself.
	// Default 15 s.
	First time.Duration
	// Now is the clock. Default time.Now.
	Now func() time.Time
}

func (c Config) withDefaults() Config {
	if c.Pulls == nil {
		c.Pulls = exchangePuller{c.Exchange}
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Requests <= 0 {
		c.Requests = 1024
	}
	if c.Manifests <= 0 {
		c.Manifests = 64 << 20
	}
	c.Manifests = max(c.Manifests, image.MaxManifest+1)
	if c.Page <= 0 {
		c.Page = 1000
	}
	if c.Stall <= 0 {
		c.Stall = time.Minute
	}
	if c.First <= 0 {
		c.First = 15 * time.Second
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Uploads.Now == nil {
		c.Uploads.Now = c.Now
	}
	return c
}

// Registry serves repositories. It is safe for concurrent use.
type Registry struct {
	Config
	log          *slog.Logger
	repositories *repoStore
	lists        Lists // nil: only what was pushed is listed
	counter      Counter
	uploads      *blobs.Uploads
	requests     chan struct{}       // a token each while it is served
	documents    *semaphore.Weighted // bytes of manifests in memory
	queued       chan struct{}       // something is to be published
	rangeReaders *rangeReaders
	slowHosts    *slowHosts
	failedHeads  *failedHeads
	encoder      *encoder
}

// New takes over the repositories and the uploads under way.
func New(cfg Config) (*Registry, error) {
	cfg = cfg.withDefaults()
	uploads, err := cfg.Blobs.Uploads(cfg.Uploads)
	if err != nil {
		return nil, err
	}
	codings, err := newCodings()
	if err != nil {
		return nil, err
	}
	lists, _ := cfg.Exchange.(Lists)
	counter, _ := cfg.Exchange.(Counter)
	return &Registry{
		Config:       cfg,
		lists:        lists,
		counter:      counter,
		log:          cfg.Log.With("component", "registry"),
		repositories: newRepoStore(cfg.Bucket, cfg.Now),
		uploads:      uploads,
		requests:     make(chan struct{}, cfg.Requests),
		documents:    semaphore.NewWeighted(cfg.Manifests),
		queued:       make(chan struct{}, 1),
		rangeReaders: newRangeReaders(),
		slowHosts:    newSlowHosts(),
		failedHeads:  newFailedHeads(),
		encoder:      newEncoder(codings),
	}, nil
}

// expireInterval is how often uploads are looked through that nobody goes on with.
const expireInterval = 10 * time.Minute

// Run publishes what was pushed where that is wanted, and gives up old uploads,
// until ctx ends.
func (r *Registry) Run(ctx context.Context) error {
	tick := time.NewTicker(expireInterval)
	defer tick.Stop()
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.publishQueued(ctx)
	}()
	for {
		select {
		case <-ctx.Done():
			<-done
			return nil
		case <-tick.C:
			if n, err := r.uploads.Expire(); err != nil {
				r.log.Warn("cannot remove old uploads", "err", err)
			} else if n > 0 {
				r.log.Info("removed old uploads", "count", n)
			}
		}
	}
}

// Handler serves /v2/ without guards: put api.GuardClients before it.
func (r *Registry) Handler() http.Handler { return r.handler("") }

// Mirror serves /v2/ to clients that mean the names of one third-party registry,
// "docker.io", and do not say so.
func (r *Registry) Mirror(host string) http.Handler { return r.handler(host) }

func (r *Registry) handler(host string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/v2/", func(w http.ResponseWriter, req *http.Request) { r.serve(w, req, host) })
	return r.withPushRedirects(mux, r.requests)
}
