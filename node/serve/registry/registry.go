package registry

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/release/gateway"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Authors is the registry's interface to the rest of the node, for names and publishing.
type Authors interface {
	// OwnerOf returns who owns the repository names that start with the given component.
	OwnerOf(first string) (authorlog.Owner, error)
	// HostedName is [authorlog.Catalog.HostedName].
	HostedName(name string) (_ string, isForeign bool)
	// Released reports whether the local ledger has a release for ref.
	Released(ctx context.Context, ref string) (bool, error)
	Publish(ctx context.Context, req api.PublishRequest, report func(api.Progress)) (api.Published, error)
}

// Counter counts the bytes served from published and upstream images.
type Counter interface {
	// Gives returns a function to call with the bytes sent in one response for the named repository. here says whether
	// the content was already cached.
	Gives(name string, here bool) (count func(n int64))
}

// Observer receives registry events. For a push, mount or delete, Observe returns once the event is durable. For a
// pull it returns at once.
type Observer interface {
	Observe(ctx context.Context, e views.RegistryEvent)
}

// Guests identifies clients that may not use this node's registry logins, and restricts them to public upstream
// images.
type Guests interface {
	IsGuest(req *http.Request) bool
	// AdmitGuest returns an error if a guest may not ask for reference, a tag or digest of HOST/REPO. For tag and
	// referrer lists, reference is "". The request must be served with the returned context. The node checks each
	// blob itself.
	AdmitGuest(ctx context.Context, name, reference string) (context.Context, error)
}

// Config holds a Registry's dependencies and limits.
type Config struct {
	// The fields of this group are required.
	Blobs      *blobs.Store
	Bucket     kv.Bucket
	Authors    Authors
	Pulls      puller
	Blocks     blockChecker
	Lists      Lists
	Counter    Counter
	Requesters requesterService
	Referrers  Referrers
	Releases   ownReleases

	// TagsWarning returns the text of a Warning header for the tag list of AUTHOR/REPO, or "". It may be nil.
	TagsWarning func(name string) string
	Observer    Observer // may be nil
	// OnWrite, if set, is called before each request of a push, and its result afterwards.
	OnWrite func() (done func())
	// AwaitPublish makes a push that publishes succeed only once it is published.
	AwaitPublish bool
	// Gateway has the repositories that publish on push, and wait for that, without "me/" and without a setting of
	// their own.
	Gateway gateway.Patterns
	// PublishRefusal returns why no push can be published now, or nil. Repositories that publish on push then take no
	// upload, and queued pushes wait. It may be nil.
	PublishRefusal func() error
	// Audience decides whether a push to the named repository may be published. It may be nil.
	Audience func(ctx context.Context, name string) (audiencerule.Ruling, error)
	// Guests decides which clients may not use this node's registry logins. If it is nil, all clients may.
	Guests Guests
	// IsOwn reports whether the host in an image name refers to this registry. If it is nil, only the request's own
	// host does.
	IsOwn func(host string) bool
	Log   *slog.Logger
	// Prefix is the name of the private network that this registry belongs to. Clients may prepend it to any
	// repository name.
	Prefix string
	// Further returns the registry of a secondary network on this node, or nil and no error if no network has that
	// name.
	Further func(network string) (http.Handler, error)

	// Uploads limits unfinished blob uploads.
	Uploads blobs.UploadLimits
	// Requests limits concurrent requests, apart from /v2/. Further requests get 429. Default 1024.
	Requests int
	// Manifests is how many bytes of manifests are held in memory at once; requests
	// wait for their turn. Default 64 MiB.
	Manifests int64
	// Page is the maximum number of entries in a list response, regardless of the n parameter. Default 1000.
	Page int
	// Stall is the time that a client has to send each 64 KiB, or to receive each 512 KiB. Default: one minute.
	Stall time.Duration
	// First is how long a mirror client waits for the first byte of a manifest or blob, before it is made to fall back
	// to the upstream registry. Default 15 s.
	First time.Duration
	// AboutToServe reports whether a client of the repository HOST/REPO should wait beyond First. It may be nil.
	AboutToServe func(repository string) bool
	// Now is the clock. Default time.Now.
	Now func() time.Time
	// Sockets replaces the operating system's sockets in this module's tests. Default nil.
	Sockets sockets.Stack
}

// checkRequired returns an error that names the required fields that are nil.
func (c Config) checkRequired() error {
	var missing []string
	for name, isSet := range map[string]bool{
		"Blobs":      c.Blobs != nil,
		"Bucket":     c.Bucket != nil,
		"Authors":    c.Authors != nil,
		"Pulls":      c.Pulls != nil,
		"Blocks":     c.Blocks != nil,
		"Lists":      c.Lists != nil,
		"Counter":    c.Counter != nil,
		"Requesters": c.Requesters != nil,
		"Referrers":  c.Referrers != nil,
		"Releases":   c.Releases != nil,
	} {
		if !isSet {
			missing = append(missing, name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	slices.Sort(missing)
	return fmt.Errorf("the registry's Config lacks %s", strings.Join(missing, ", "))
}

func (c Config) withDefaults() Config {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.PublishRefusal == nil {
		c.PublishRefusal = func() error { return nil }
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
	pushed       *access.Gate
	uploads      *blobs.Uploads
	requests     chan struct{}               // semaphore for concurrent requests
	documents    *semaphore.Weighted         // bytes of manifests in memory
	queued       chan struct{}               // wakes the publish queue
	publishing   *transfers.Tasks[time.Time] // of awaited pushes, with the time of their start
	rangeReaders *rangeReaders
	intact       *lru.LRU[repoManifest, time.Time] // when each manifest was last found complete on disk
	tagReads     *lru.LRU[tagClient, tagRead]
	slowHosts    *slowHosts
	failedHeads  *failedHeads
	encoder      *encoder
}

// New returns a Registry with the repositories and unfinished uploads found in cfg's stores.
func New(cfg Config) (*Registry, error) {
	if err := cfg.checkRequired(); err != nil {
		return nil, err
	}
	cfg = cfg.withDefaults()
	uploads, err := cfg.Blobs.Uploads(cfg.Uploads)
	if err != nil {
		return nil, err
	}
	codings, err := newCodings()
	if err != nil {
		return nil, err
	}
	repositories := newRepoStore(cfg.Bucket, cfg.Now)
	r := &Registry{
		Config:       cfg,
		log:          cfg.Log.With("component", "registry"),
		repositories: repositories,
		pushed:       access.NewGate(cfg.Blobs, repositories.origins),
		uploads:      uploads,
		requests:     make(chan struct{}, cfg.Requests),
		documents:    semaphore.NewWeighted(cfg.Manifests),
		queued:       make(chan struct{}, 1),
		publishing:   transfers.NewTasks[time.Time](cfg.Requests, publishLinger),
		rangeReaders: newRangeReaders(),
		intact:       lru.New[repoManifest, time.Time](maxIntact),
		tagReads:     lru.New[tagClient, tagRead](maxTagReads),
		slowHosts:    newSlowHosts(),
		failedHeads:  newFailedHeads(),
		encoder:      newEncoder(sockets.OrSystem(cfg.Sockets), codings),
	}
	if err := r.forgetLostPushes(); err != nil {
		return nil, fmt.Errorf("forgetting the gateway's lost files: %w", err)
	}
	return r, nil
}

// expireInterval is how often abandoned uploads are removed.
const expireInterval = 10 * time.Minute

// Run processes the publish-on-push queue and removes abandoned uploads, until ctx ends.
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
			r.publishing.StopAll()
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

// Handler returns the handler for /v2/. It has no access control: wrap it with httpapi.Door.Clients.
func (r *Registry) Handler() http.Handler { return r.handler("") }

// Mirror returns a /v2/ handler that treats all names as repositories of one upstream registry, such as "docker.io".
// It is for clients that do not send ?ns=.
func (r *Registry) Mirror(host string) http.Handler { return r.handler(host) }

func (r *Registry) handler(host string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/v2/", func(w http.ResponseWriter, req *http.Request) { r.serve(w, req, host, false) })
	return r.withPushRedirects(mux, r.requests)
}
