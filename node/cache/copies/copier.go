package copies

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/completion"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// copyInterval is how often the copies of the site's images are counted.
	copyInterval = time.Minute
	// copyRetry is how long a member declines an image that it could not get.
	copyRetry = 5 * copyInterval
)

// CopierDeps are the dependencies of [Copier].
type CopierDeps struct {
	Clock       clock.Source
	Net         peers.Network
	Pause       peers.Pause
	Site        *site.Site
	Pulled      *pulled.Index
	Blobs       *blobs.Store
	Layers      *contentstore.Overlay
	Registries  access.Registries // nil if the node is offline
	Restricted  *access.Repositories
	Transfers   *transfers.Transfers
	LocalImages imageRecords
	Tags        *tags.Resolver
	Waivers     *tags.Waivers
	Puller      storedBlobs
	Parts       *completion.Parts
	Cache       *listing.Cache
	Signatures  *signatures.Finder
	Names       func() []transfers.RecentImage // the record of names in use
}

// imageRecords has the methods of package seed that this package uses.
type imageRecords interface {
	LastAccess(root digest.Digest, otherwise time.Time) time.Time
	TouchAt(root digest.Digest, at time.Time)
}

// storedBlobs knows which blobs are on this machine. mirror.Puller implements it.
type storedBlobs interface {
	HasLayer(blob image.Descriptor) bool
	HasBytes(blob image.Descriptor) bool
}

// A Copier keeps [site.Config.Copies] copies of the images that the site uses. One member, the planner, asks all others what
// they hold, and orders the missing copies. Every member plans until one with a lower ID asks it, so a lost planner is
// replaced without an election.
type Copier struct {
	copies int
	deps   CopierDeps
	log    *slog.Logger

	mu        sync.Mutex
	outranked time.Time            // when a planner with a lower ID last asked
	orders    []copyOrder          // the first is being taken
	had       map[string]heldImage // by key, to notice evictions and removals
	declined  map[string]declinedCopy
}

// A declinedCopy is an image that this node does not take for a while.
type declinedCopy struct {
	at          time.Time
	period      time.Duration
	endsWithUse bool
}

// NewCopier returns a Copier that wants this many copies. With 0, it only lets others copy from this node.
func NewCopier(copies int, deps CopierDeps, log *slog.Logger) *Copier {
	return &Copier{copies: copies, deps: deps, log: log, had: map[string]heldImage{}, declined: map[string]declinedCopy{}}
}

// Run plans copies until ctx is done.
func (c *Copier) Run(ctx context.Context) {
	if c.copies == 0 || !c.deps.Site.HasSecret() {
		return
	}
	for retry.Sleep(ctx, retry.Jitter(copyInterval, 0.5, 1)) {
		c.mu.Lock()
		isPlanner := time.Since(c.outranked) > 3*copyInterval/2
		c.mu.Unlock()
		if !isPlanner {
			continue
		}
		if err := c.orderCopies(ctx); err != nil && ctx.Err() == nil {
			c.log.Warn("cannot count the copies of the site's images", "err", err)
		}
	}
}

func (c *Copier) orderCopies(ctx context.Context) error {
	me := c.deps.Net.ID()
	own, err := c.inventory(ctx)
	if err != nil {
		return err
	}
	survey, q := copySurvey{me: own}, peers.Encode(copiesRequest{Planner: me})
	_, err = c.deps.Site.AskMembers(ctx, peers.OpSpread, q, func(from api.SiteMember, b []byte) error {
		p, err := peer.Decode(from.Peer)
		if err == nil {
			survey[p], err = peers.DecodeMessage[copyInventory](b)
		}
		return err
	})
	if err != nil {
		return err
	}
	var g errgroup.Group
	g.SetLimit(site.MaxRequestsPerHop)
	for p, orders := range survey.plan(c.copies) {
		if p == me {
			c.accept(orders)
			continue
		}
		g.Go(func() error {
			_, err := c.deps.Site.QueryMember(ctx, p, peers.OpSpread, peers.Encode(copiesRequest{Take: orders}))
			return err
		})
	}
	return g.Wait()
}

// HandleCopies answers a member's request about copies.
func (c *Copier) HandleCopies(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	if !c.deps.Site.HasSecret() || !c.deps.Site.IsMember(from) {
		return nil, api.ErrNotFound
	}
	q, err := peers.DecodeMessage[copiesRequest](req)
	switch {
	case err != nil:
		return nil, err
	case q.Describe != "":
		d, err := c.describe(ctx, q.Describe)
		return peers.Encode(d), err
	case q.Planner == "":
		c.accept(q.Take)
		return []byte("{}"), nil
	case q.Planner < c.deps.Net.ID():
		c.mu.Lock()
		c.outranked = time.Now()
		c.mu.Unlock()
	}
	a, err := c.inventory(ctx)
	return peers.Encode(a), err
}

// accept replaces the orders that wait.
func (c *Copier) accept(orders []copyOrder) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.orders = c.orders[:min(len(c.orders), 1)]
	for _, o := range orders {
		if c.copies > 0 && (len(c.orders) == 0 || o.Key != c.orders[0].Key) {
			c.orders = append(c.orders, o)
		}
	}
}

// Jobs returns the job that takes the ordered copies, if there are any. It takes one at a time, so that no two count on
// the same free space.
func (c *Copier) Jobs(makeSpace completion.MakeSpace) []completion.Job {
	o, ok := c.nextOrder()
	if !ok {
		return nil
	}
	return []completion.Job{{Key: "copy " + o.Key, Run: func(ctx context.Context, report func(api.Progress)) error {
		if next, _ := c.nextOrder(); next.Key != o.Key {
			return nil // the queue has repeated a finished job
		}
		held, err := c.take(ctx, o, makeSpace, completion.ProgressTo(report))
		c.finish(o, held, err)
		if api.IsFull(err) || errors.Is(err, errRemoved) {
			return nil // both are normal, and the planner turns to another member
		}
		return err
	}}}
}

func (c *Copier) nextOrder() (copyOrder, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.orders) == 0 {
		return copyOrder{}, false
	}
	return c.orders[0], true
}

func (c *Copier) finish(o copyOrder, held heldImage, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.orders = slices.DeleteFunc(c.orders, func(other copyOrder) bool { return other.Key == o.Key })
	switch {
	case err == nil:
		for _, set := range c.had[o.Key].tagSets {
			if len(held.tagSets) < maxTagSets && !slices.Contains(held.tagSets, set) {
				held.tagSets = append(held.tagSets, set)
			}
		}
		c.had[o.Key] = held
		delete(c.declined, o.Key)
	case errors.Is(err, errRemoved):
		c.decline(o.Key, declinedCopy{period: copyWindow, endsWithUse: true})
	case api.IsFull(err):
		c.decline(o.Key, declinedCopy{period: time.Hour})
	default:
		c.decline(o.Key, declinedCopy{period: copyRetry})
	}
}

// decline starts d's period. If there are too many, it ends the oldest. The caller holds mu.
func (c *Copier) decline(key string, d declinedCopy) {
	d.at = time.Now()
	c.declined[key] = d
	if len(c.declined) > maxCopyKeys {
		byTime := func(a, b string) int { return c.declined[a].at.Compare(c.declined[b].at) }
		delete(c.declined, slices.MinFunc(slices.Collect(maps.Keys(c.declined)), byTime))
	}
}
