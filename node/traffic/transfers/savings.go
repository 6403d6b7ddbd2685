package transfers

import (
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// ReleasedLabel is the registry label in statistics for images published on dockchain.
	ReleasedLabel = "dockchain"
	// OthersLabel is the label in statistics for all registries beyond the limit on distinct labels.
	OthersLabel = "others"
	// maxRegistryLabels limits the distinct registries in the running totals, each of which becomes a metrics label.
	maxRegistryLabels = 100
)

// Sources counts downloaded bytes by their source.
type Sources struct {
	Peers, Upstream int64
	Neighbours      int64 // bytes from nearby nodes; not included in Peers
}

// Savings keeps pull statistics per registry and day, including the upstream traffic avoided. It is safe for
// concurrent use.
type Savings struct {
	bucket  kv.Bucket
	now     func() time.Time
	safeNow func() time.Time // the current time minus possible clock skew, for expiring old statistics
	log     *slog.Logger

	flushMu sync.Mutex // held while unsaved statistics are written to the database

	mu      sync.Mutex
	totals  map[string]*registryAccount  // each registry's pull statistics since the node started
	pending map[statsKey]api.PullFigures // statistics not yet saved to the database
	// pendingHours has the same statistics as pending, by the hour in which they were counted.
	pendingHours hourlyFigures
}

type registryAccount struct {
	api.PullFigures
	unserved int64 // bytes received from the registry and not yet served to a client
}

// statsKey identifies the statistics of one registry on one day.
type statsKey struct{ day, registry string }

// NewSavings returns a Savings that stores its statistics in bucket.
func NewSavings(bucket kv.Bucket, now func() time.Time, log *slog.Logger) *Savings {
	return &Savings{
		bucket:       bucket,
		now:          now,
		safeNow:      now,
		log:          log,
		totals:       map[string]*registryAccount{},
		pending:      map[statsKey]api.PullFigures{},
		pendingHours: hourlyFigures{},
	}
}

// RegistryOf returns the statistics label of repo: the host for HOST/REPO, or ReleasedLabel for AUTHOR-ID/REPO.
func RegistryOf(repo string) string {
	ref, err := upstream.ParseRef(repo)
	if err != nil {
		return ReleasedLabel
	}
	host, _, _ := strings.Cut(ref.Repository(), "/")
	return host
}

// dayOf returns the UTC date of t as YYYY-MM-DD, the format that repository statistics use too.
func dayOf(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// account returns the running totals of a registry, or of OthersLabel if there are too many. The caller holds mu.
func (b *Savings) account(registry string) *registryAccount {
	a := b.totals[registry]
	if a == nil && len(b.totals) >= maxRegistryLabels {
		registry = OthersLabel
		a = b.totals[registry]
	}
	if a == nil {
		a = &registryAccount{}
		b.totals[registry] = a
	}
	return a
}

// add adds f to a registry's totals, to its statistics for day, and to this hour's. The caller holds mu.
func (b *Savings) add(day, registry string, f api.PullFigures) {
	b.account(registry).Add(f)
	b.pendingHours.add(b.now(), HourFigures{PullFigures: f})
	at := statsKey{day, registry}
	if _, there := b.pending[at]; !there && len(b.pending) >= maxRegistries {
		at.registry = OthersLabel
	}
	sum := b.pending[at]
	sum.Add(f)
	b.pending[at] = sum
}

// CountPull counts a pull that began on a day.
func (b *Savings) CountPull(registry, day string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(day, registry, api.PullFigures{Pulls: 1})
}

// CountUpstreamPull counts a pull on day that downloaded from the upstream registry.
func (b *Savings) CountUpstreamPull(registry, day string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(day, registry, api.PullFigures{Asked: 1})
}

// AddReceived counts bytes that this node downloaded for a pull that began on day.
func (b *Savings) AddReceived(registry, day string, s Sources) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.addReceived(registry, day, s)
}

// addReceived requires mu.
func (b *Savings) addReceived(registry, day string, s Sources) {
	b.account(registry).unserved += s.Upstream
	b.add(day, registry, api.PullFigures{FromPeers: s.Peers + s.Neighbours, FromNeighbours: s.Neighbours, FromUpstream: s.Upstream})
}

// AddServed counts n bytes served to a client. fromDisk means that they were already stored.
func (b *Savings) AddServed(registry string, n int64, fromDisk bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.account(registry)
	due := min(n, a.unserved)
	a.unserved -= due
	f := api.PullFigures{Saved: n - due}
	if fromDisk {
		f.FromDisk = f.Saved
	}
	b.add(dayOf(b.now()), registry, f)
}

// Totals returns the statistics of each registry since the node started, for metrics.
func (b *Savings) Totals() map[string]api.PullFigures {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make(map[string]api.PullFigures, len(b.totals))
	for registry, a := range b.totals {
		out[registry] = a.PullFigures
	}
	return out
}

// takePending returns and clears the unsaved statistics.
func (b *Savings) takePending() (map[statsKey]api.PullFigures, hourlyFigures) {
	b.mu.Lock()
	defer b.mu.Unlock()
	taken, hours := b.pending, b.pendingHours
	b.pending, b.pendingHours = map[statsKey]api.PullFigures{}, hourlyFigures{}
	return taken, hours
}

// restorePending merges the result of takePending back into the unsaved statistics after a failed write.
func (b *Savings) restorePending(taken map[statsKey]api.PullFigures, hours hourlyFigures) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for at, f := range b.pending {
		f.Add(taken[at])
		taken[at] = f
	}
	b.pending = taken
	for hour, f := range hours {
		b.pendingHours.add(hour, f)
	}
}

func (b *Savings) copyPending() map[statsKey]api.PullFigures {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.pending)
}
