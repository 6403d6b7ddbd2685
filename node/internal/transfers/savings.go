package transfers

import (
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// ReleasedLabel is what images of authors are counted under, which need no registry.
	ReleasedLabel = "dockchain"
	// OthersLabel is what registries are counted under for which there is no room.
	OthersLabel = "others"
	// maxRegistryLabels bounds the registries that are counted by name since the start: metrics have
	// all of them.
	maxRegistryLabels = 100
)

// PullFigures counts the pulls of a period.
type PullFigures struct {
	Pulls          int64 `json:"pulls"`                 // images pulled by clients, however many requests each one took
	Asked          int64 `json:"asked"`                 // pulls for which a registry sent something
	FromPeers      int64 `json:"bytes_from_peers"`      // sent by peers to this node for these pulls
	FromNeighbours int64 `json:"bytes_from_neighbours"` // the part of these that neighbours sent
	FromUpstream   int64 `json:"bytes_from_upstream"`   // sent by registries to this node
	FromDisk       int64 `json:"bytes_from_disk"`       // sent to clients from this node's disk
	Saved          int64 `json:"bytes_saved"`           // sent to clients without a registry having to send them
}

// Add adds others.
func (f *PullFigures) Add(o PullFigures) {
	f.Pulls += o.Pulls
	f.Asked += o.Asked
	f.FromPeers += o.FromPeers
	f.FromNeighbours += o.FromNeighbours
	f.FromUpstream += o.FromUpstream
	f.FromDisk += o.FromDisk
	f.Saved += o.Saved
}

// Sources are how many bytes came from where.
type Sources struct {
	Peers, Upstream int64
	Neighbours      int64 // not among Peers
}

// Savings has the figures. It is safe for concurrent use.
type Savings struct {
	bucket  kv.Bucket
	now     func() time.Time
	safeNow func() time.Time // by which days are old
	log     *slog.Logger

	flushMu sync.Mutex // held while figures are neither fresh nor in the bucket

	mu      sync.Mutex
	totals  map[string]*registryAccount // by registry, since the start
	pending map[statsKey]PullFigures    // not in the bucket yet
}

type registryAccount struct {
	PullFigures
	unserved int64 // bytes that the registry gave, and no client got yet
}

// statsKey is where figures stand in the bucket.
type statsKey struct{ day, registry string }

// NewSavings opens the book that is in a bucket.
func NewSavings(bucket kv.Bucket, now func() time.Time, log *slog.Logger) *Savings {
	return &Savings{bucket: bucket, now: now, safeNow: now, log: log, totals: map[string]*registryAccount{}, pending: map[statsKey]PullFigures{}}
}

// RegistryOf is what a repository is counted under, HOST/REPO or AUTHOR-ID/REPO.
func RegistryOf(repo string) string {
	ref, err := upstream.ParseRef(repo)
	if err != nil {
		return ReleasedLabel
	}
	host, _, _ := strings.Cut(ref.Repository(), "/")
	return host
}

// dayOf is that of a time in UTC, as statistics of repositories have it.
func dayOf(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// account is that of a registry. The caller holds mu.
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

// add counts on a day. The caller holds mu.
func (b *Savings) add(day, registry string, f PullFigures) {
	b.account(registry).Add(f)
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
	b.add(day, registry, PullFigures{Pulls: 1})
}

// CountUpstreamPull counts that a registry gave something for a pull of a day.
func (b *Savings) CountUpstreamPull(registry, day string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(day, registry, PullFigures{Asked: 1})
}

// AddReceived counts what came to this node for a pull that began on a day.
func (b *Savings) AddReceived(registry, day string, s Sources) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.account(registry).unserved += s.Upstream
	b.add(day, registry, PullFigures{FromPeers: s.Peers + s.Neighbours, FromNeighbours: s.Neighbours, FromUpstream: s.Upstream})
}

// AddServed counts what a client got. Here says that it had not to be waited for.
func (b *Savings) AddServed(registry string, n int64, here bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.account(registry)
	due := min(n, a.unserved)
	a.unserved -= due
	f := PullFigures{Saved: n - due}
	if here {
		f.FromDisk = f.Saved
	}
	b.add(dayOf(b.now()), registry, f)
}

// Totals are the figures by registry since the start, for metrics.
func (b *Savings) Totals() map[string]PullFigures {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make(map[string]PullFigures, len(b.totals))
	for registry, a := range b.totals {
		out[registry] = a.PullFigures
	}
	return out
}

// takePending gives what is not in the bucket yet, and begins anew.
func (b *Savings) takePending() map[statsKey]PullFigures {
	b.mu.Lock()
	defer b.mu.Unlock()
	taken := b.pending
	b.pending = map[statsKey]PullFigures{}
	return taken
}

// restorePending adds figures that could not be written to those that came meanwhile.
func (b *Savings) restorePending(taken map[statsKey]PullFigures) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for at, f := range b.pending {
		f.Add(taken[at])
		taken[at] = f
	}
	b.pending = taken
}

func (b *Savings) copyPending() map[statsKey]PullFigures {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.pending)
}
