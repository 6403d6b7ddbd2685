package transfers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	// MaxPulls is the maximum number of image pulls kept in the node's pull history.
	MaxPulls = 1000
	// samePullWindow is the longest gap between two requests of one pull. A client requests the tag, manifests and
	// layers in sequence.
	samePullWindow = 30 * time.Second
	maxReasonLen   = 400 // maximum length of a pull's explanation, in bytes
)

// TrackedPull is an entry of a PullList: a PullRecord and the pull's live state.
type TrackedPull struct {
	api.PullRecord
	repo     string // the pulled repository, as HOST/REPO or AUTHOR-ID/REPO
	registry string // RegistryOf(repo), which is too slow for each step of a download
	Active   int    // downloads in progress
	last     time.Time
	Failed   bool

	countedDay      string // the date under which the daily statistics count this pull; "" if not counted yet
	upstreamCounted bool   // the daily statistics already count this pull as using the upstream registry

	outcomeCounted bool         // the pull's result has been added to the PullOutcomes metrics
	restored       bool         // loaded from the database after a restart
	machine        string       // the client's IP address
	remoteAddr     string       // host:port of the connection that started the pull
	wantsContent   bool         // the client requested blobs, not only manifests
	usedName       string       // its name in the record of names in use, if it counts as a use
	successor      *TrackedPull // the pull that took over the downloads after the client left
	progress       clientProgress
	samples        []progressSample // the newest last
	phases         [numPhases]phaseTimer
}

// PullList records the recent pulls of registry clients, oldest first.
type PullList struct {
	now func() time.Time
	// imageHasBlob reports whether the local manifests of image root refer to the blob part. It may be nil.
	imageHasBlob func(root, part digest.Digest) bool
	listingOf    func(digest.Digest) (listing, bool) // may be nil
	reads        *ReadLog

	mu           sync.Mutex
	list         []*TrackedPull
	nextID       uint64
	dirty        map[uint64]bool
	unattributed *lru.LRU[string, unattributedBytes] // bytes downloaded for each repository while it had no open pull
	tagLookups   []tagLookup                         // tags that clients resolved recently, newest last
	savings      *Savings
	recent       *recentImages
	outcomes     PullOutcomes
}

func newPullList(now func() time.Time, savings *Savings) *PullList {
	return &PullList{
		now:          now,
		savings:      savings,
		reads:        NewReadLog(now),
		recent:       newRecentImages(),
		nextID:       1,
		outcomes:     newPullOutcomes(),
		dirty:        map[uint64]bool{},
		unattributed: lru.New[string, unattributedBytes](MaxPulls),
	}
}

// Begin returns the pull that a manifest request belongs to. A request for a manifest inside an image that the client
// is pulling joins that pull. So does a repeated request on the same connection before any blob is read. Any other
// request starts a new pull, named by the tag that the client resolved.
func (p *PullList) Begin(req PullRequest, repo string) *TrackedPull {
	p.mu.Lock()
	defer p.mu.Unlock()
	now, who := p.now().UTC(), clientOf(req.Client, req.From)
	part := targetDigest(req.Target)
	req.Target = p.lookedUpTag(who, repo, req.Target, now)
	all := p.clientPulls(who, repo)
	for _, o := range all {
		if o.Name != req.Target && (part == "" || o.Digest != string(part)) {
			continue
		}
		if o.wantsContent || (o.remoteAddr != req.From && !o.restored) {
			return p.add(req, repo, now)
		}
		o.last = now
		return o
	}
	all = slices.DeleteFunc(all, func(o *TrackedPull) bool {
		return part == "" || o.Digest == "" || (p.imageHasBlob != nil && !p.imageHasBlob(digest.Digest(o.Digest), part))
	})
	if len(all) == 0 {
		return p.add(req, repo, now)
	}
	all[0].last = now
	return all[0]
}

// RestartIfChanged starts and returns a new pull if got, the image that the requested tag resolves to now, differs
// from the image of pull o. Otherwise it returns o.
func (p *PullList) RestartIfChanged(o *TrackedPull, req PullRequest, repo string, got Pulled) *TrackedPull {
	p.mu.Lock()
	defer p.mu.Unlock()
	if o == nil || o.Digest == "" || o.Digest == got.Root.Digest.String() || targetDigest(req.Target) != "" {
		return o
	}
	return p.add(req, repo, p.now().UTC())
}

// add puts a pull on the list. The caller holds mu.
func (p *PullList) add(req PullRequest, repo string, now time.Time) *TrackedPull {
	o := &TrackedPull{repo: repo, registry: RegistryOf(repo), last: now, PullRecord: api.PullRecord{
		ID: p.nextID, Started: now, Name: truncate(req.Target, 600), Client: truncate(req.Client, 200), State: api.PullRunning,
	}, machine: clientOf(req.Client, req.From).machine, remoteAddr: req.From}
	if e, _ := p.unattributed.Peek(repo); now.Sub(e.at) <= samePullWindow {
		o.addBytes(e.Sources)
		p.savings.AddReceived(RegistryOf(repo), dayOf(now), e.fromNodes())
	}
	p.unattributed.Delete(repo)
	p.nextID++
	p.list = append(p.list, o)
	p.trim(now)
	return o
}

func truncate(s string, max int) string { return strings.ToValidUTF8(s[:min(len(s), max)], "") }

// targetDigest returns the digest after "@" in target, or "" if there is none.
func targetDigest(target string) digest.Digest {
	_, d, _ := strings.Cut(target, "@")
	return digest.Digest(d)
}

// Update calls f on o under the lock, then recomputes o's state and duration. It does nothing if o is nil.
func (p *PullList) Update(o *TrackedPull, f func(*TrackedPull)) {
	if o == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	f(o)
	now := p.now().UTC()
	o.last, o.Seconds = now, now.Sub(o.Started).Seconds()
	o.Why = truncate(o.Why, maxReasonLen)
	switch {
	case o.Failed, o.progress.isAborted():
		o.State = api.PullFailed
	case o.Active > 0, o.progress.requests > 0:
		o.State = api.PullRunning
	default:
		o.State = api.PullDone
	}
	p.dirty[o.ID] = true
	p.count(o)
}

// SelfClient is the client name of pulls that the node starts itself.
const SelfClient = "dockchain"

// count updates the daily statistics for pull o. It counts the pull once its digest is known, and counts a use of the
// upstream registry once bytes have come from there. Repeated calls count neither twice.
func (p *PullList) count(o *TrackedPull) {
	if o.repo == "" || o.Client == SelfClient {
		return // counted before a restart, or not a client's pull
	}
	if o.countedDay == "" && o.Digest != "" {
		o.countedDay = dayOf(o.Started)
		p.savings.CountPull(o.registry, o.countedDay)
	}
	if o.countedDay != "" && !o.upstreamCounted && o.FromUpstream > 0 {
		o.upstreamCounted = true
		p.savings.CountUpstreamPull(o.registry, o.countedDay)
	}
}

// AddReason appends an explanation to o.Why, unless it is already there.
func (o *TrackedPull) AddReason(why string) {
	switch {
	case why == "" || o.Why == why:
	case o.Why == "":
		o.Why = why
	case !containsReason(o.Why, why):
		o.Why = truncate(o.Why+"; "+why, maxReasonLen)
	}
}

func containsReason(all, why string) bool {
	for len(all) >= len(why) {
		if all[:len(why)] == why {
			return true
		}
		all = all[1:]
	}
	return false
}

// SetResolved records the digest that o's name resolved to, or the error.
func (p *PullList) SetResolved(o *TrackedPull, got Pulled, err error) {
	p.Update(o, func(o *TrackedPull) {
		if err != nil {
			o.recordError(err)
			return
		}
		if o.Failed {
			o.Failed, o.Cause = false, api.PullCause{}
		}
		if o.Digest == "" {
			o.Digest = got.Root.Digest.String()
		}
		o.AddReason(got.Old())
		o.AddReason(got.OutdatedLog)
		p.recordPull(o, EngineOf(o.Client) != NoEngine)
	})
}

// recordError marks the pull as failed because of err.
func (o *TrackedPull) recordError(err error) {
	o.Failed = true
	o.noteError(err)
}

// isMissedProbe reports whether the client only asked for a signature or another attachment that does not exist. Tools
// such as cosign try each tag that an attachment could have, so that is no failed pull.
func (o *TrackedPull) isMissedProbe() bool {
	tag := o.Name[strings.LastIndex(o.Name, ":")+1:]
	return o.State == api.PullFailed && o.Digest == "" && o.Cause.Kind == api.CauseNotFound && image.IsBesideTag(tag)
}

// latest is the newest pull of a repository.
func (p *PullList) latest(repo string) *TrackedPull {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := len(p.list) - 1; i >= 0; i-- {
		if p.list[i].repo == repo {
			return p.list[i]
		}
	}
	return nil
}

// isOpen reports whether the client's next request may still belong to this pull.
func (o *TrackedPull) isOpen(now time.Time) bool {
	return o.Active > 0 || o.progress.requests > 0 || now.Sub(o.last) <= samePullWindow
}

// AddDiskBytes counts blob d as served from the local disk for pull o. For a registry client in ctx, only the bytes that
// its request sends will count, and each only once.
func (p *PullList) AddDiskBytes(ctx context.Context, o *TrackedPull, d image.Descriptor) {
	if c, _ := ctx.Value(clientKey{}).(*Client); c != nil && (c.onFinish != nil || !c.Reads) {
		c.fromDisk = true
		return
	}
	p.Update(o, func(o *TrackedPull) { o.FromDisk += d.Size })
}

// IsPulling reports whether a client's pull of image root has a download in progress.
func (p *PullList) IsPulling(root digest.Digest) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.list, func(o *TrackedPull) bool { return o.Active > 0 && o.Digest == root.String() })
}

// Pulls lists what clients pulled, the newest first.
func (t *Transfers) Pulls(_ context.Context, req api.PullsRequest) ([]api.PullRecord, error) {
	limit := req.Limit
	if limit < 0 {
		return nil, fmt.Errorf("%w: limit must not be negative", api.ErrBadRequest)
	}
	if limit == 0 {
		limit = 20
	}
	p := t.PullList
	p.mu.Lock()
	defer p.mu.Unlock()
	out, now := []api.PullRecord{}, p.now()
	for i := len(p.list) - 1; i >= 0 && len(out) < limit && p.list[i].ID > req.After; i-- {
		switch o := p.list[i]; {
		case o.isMissedProbe():
		case !req.Running:
			out = append(out, o.record(now))
		case o.State == api.PullRunning:
			out = append(out, o.liveRecord(now))
		}
	}
	return out, nil
}
