package overview

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Deps are the dependencies of a [Reader].
type Deps struct {
	Machine    string // the name that other members show
	Roles      *views.RoleReader
	Transfers  *transfers.Transfers
	Site       *site.Site
	Tags       *tags.Resolver
	Cache      *listing.Cache
	Forecaster *tags.Forecaster
	Net        peers.Network
	Records    kv.Bucket           // store.Upstream
	Version    func() memo.Version // of the records, the blobs and the trust file
	Status     func(context.Context) (api.Status, error)
	// Certificates returns those that the node's listeners serve, by the name of their setting.
	Certificates   func() map[string]*x509.Certificate
	PolicyError    func() error                           // why trust.toml cannot be loaded
	IsFull         func() bool                            // whether images did not fit lately
	Unchecked      func() []string                        // see mirror.Puller.Unchecked
	IsPrivate      func(upstream.Ref, digest.Digest) bool // see mirror.Puller.IsPrivate
	ServesMachines bool                                   // machines without a node pull from the cache
	IsPinned       func(digest.Digest) bool
	Names          func() []transfers.RecentImage // the record of names in use
	IsThisMachine  func(context.Context, upstream.Ref) bool
	// GlobalName replaces "me", an alias or a domain in an image's name by the author's id. It returns "" if it cannot.
	GlobalName func(name string) string
	// Released returns the digest that the name of a published image means, or "".
	Released func(ctx context.Context, name string) digest.Digest
	// PinnedInOutage returns the earlier, pinned release that such a name means while nobody sends that digest, or "".
	PinnedInOutage func(ctx context.Context, name string) digest.Digest
	// IsRevoked reports whether the image d is refused as name, because its author or the owner of its namespace has
	// revoked it.
	IsRevoked func(ctx context.Context, name string, d digest.Digest) bool
	// IsUnmet reports whether the images of a host are refused until it says whether it is an author's.
	IsUnmet func(host string) bool
	// CheckRules reports whether an image needs signatures, and whether the stored ones are too few.
	CheckRules func(ctx context.Context, name string, d digest.Digest) (hasRule, isUnsigned bool)
	Now        func() time.Time
}

// A Reader builds overviews on a running node, and reports to other members.
type Reader struct {
	deps    Deps
	started chan struct{}

	verdicts       memo.Map[verdictKey, verdict]
	canonicalNames memo.Map[string, canonicalName]
	tagDigests     memo.Map[string, digest.Digest]

	mu      sync.Mutex
	history history
}

// NewReader returns a Reader.
func NewReader(deps Deps) *Reader { return &Reader{deps: deps, started: make(chan struct{})} }

// Start lets the Reader report to members. Their requests can arrive while the node still opens its listeners.
func (r *Reader) Start() { close(r.started) }

// Overview returns the overview of this node, or of its whole site. Both count the holders of images in the site.
func (r *Reader) Overview(ctx context.Context, wholeSite bool) (api.Overview, error) {
	sum, members, err := r.summarize(ctx, wholeSite)
	if err != nil {
		return api.Overview{}, err
	}
	o := sum.overview()
	if o.Members = members; r.deps.Site.HasSecret() {
		o.Site = r.deps.Site.Status().Name
	}
	if !wholeSite {
		if o.Publishing, err = r.deps.Roles.Publishing(ctx); err != nil {
			return api.Overview{}, err
		}
		if o.Keeping, err = r.deps.Roles.Keeping(ctx); err != nil {
			return api.Overview{}, err
		}
	}
	f, err := r.forecast(ctx, sum.used, r.knownVerdicts())
	o.AtRisk, o.AtRiskTotal, o.RecentImages = firstN(f.AtRisk, maxAtRisk), len(f.AtRisk), len(f.AtRisk)+len(f.Safe)
	o.Missed, o.MoreImages = max(o.Missed, f.Missed), f.MoreImages
	return o, err
}

// summarize merges the reports of this node or of its whole site, and returns the status of those members.
func (r *Reader) summarize(ctx context.Context, wholeSite bool) (*summary, []api.MemberStatus, error) {
	now := r.deps.Now()
	status, err := r.deps.Status(ctx)
	if err != nil {
		return nil, nil, err
	}
	own, err := r.report(ctx, status, now)
	if err != nil {
		return nil, nil, err
	}
	own.Problems = status.Problems // also those that members do not get

	sum := newSummary(now)
	if !wholeSite {
		sum.add("", own)
		return sum, []api.MemberStatus{r.deps.Site.LocalStatus(ctx)}, nil
	}
	members, err := r.askMembers(ctx, now, sum)
	if err != nil {
		return nil, nil, err
	}
	sum.add(nameOf(members[0].SiteMember), own)
	return sum, members, nil
}

// askMembers adds the reports of the other members to sum, and returns the status of all members.
func (r *Reader) askMembers(ctx context.Context, now time.Time, sum *summary) ([]api.MemberStatus, error) {
	var members []api.MemberStatus
	var g errgroup.Group
	g.Go(func() (err error) {
		members, err = r.deps.Site.SiteMembers(ctx)
		return err
	})
	var news history
	present := map[string]bool{memberKey(r.deps.Net.ID().String()): true}
	accept := func(from api.SiteMember, b []byte) error {
		got, err := decodeReport(b)
		if err == nil {
			sum.add(cmp.Or(got.Name, nameOf(from)), got)
			news, present[memberKey(from.Peer)] = news.merge(historyOf(from.Peer, got), now), true
		}
		return err
	}
	missed, err := r.deps.Site.AskMembers(ctx, peers.OpReport, peers.Encode(reportRequest{now}), accept)
	sum.addMissed(missed)
	sum.addAbsent(r.remember(news), present)
	err = cmp.Or(g.Wait(), err)
	return members, err
}

func nameOf(m api.SiteMember) string { return cmp.Or(m.Name, m.Peer) }

// Operations returns the requests that a Reader answers, to members only.
func (r *Reader) Operations() []peers.Operation {
	all := []peers.Operation{
		{Name: peers.OpReport, MaxAnswer: MaxReport, Answer: r.handleReport},
		{Name: peers.OpOutlook, MaxAnswer: MaxReport, Answer: r.handleOutlook},
		{Name: peers.OpHistory, MaxAnswer: MaxReport, Answer: r.handleHistory},
	}
	for i, op := range all {
		all[i].Answer = func(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
			if !r.deps.Site.HasSecret() || !r.deps.Site.IsMember(from) {
				return nil, api.ErrNotFound
			}
			select {
			case <-r.started:
				return op.Answer(ctx, from, req)
			case <-ctx.Done():
				return nil, context.Cause(ctx)
			}
		}
	}
	return all
}

func (r *Reader) handleReport(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	q, err := decodeReportRequest(req)
	if err != nil {
		return nil, err
	}
	status, err := r.deps.Status(ctx)
	if err != nil {
		return nil, err
	}
	own, err := r.report(ctx, status, q.Now)
	if err != nil {
		return nil, err
	}
	own.nameLists = own.without(r.localNames(ctx))
	return peers.Encode(own), nil
}

// Problems returns the problems of the cache that only a running node can find. Package diagnosis adds the others.
func (r *Reader) Problems(status api.Status) []health.CacheProblem {
	s := nodeState{
		status:       status,
		certificates: r.deps.Certificates(),
		policyErr:    r.deps.PolicyError(),
		registries:   r.registries(),
		failures:     r.deps.Transfers.PullList.Failures(),
		unchecked:    r.deps.Unchecked(),
		isFull:       r.deps.IsFull(),
		now:          r.deps.Now(),
	}
	if disk, err := filesys.SpaceOf(status.Home); err == nil {
		s.disk = &disk
	}
	return firstN(s.problems(), maxProblems)
}

func (r *Reader) registries() []tags.RegistryContact {
	return slices.DeleteFunc(r.deps.Tags.Registries(), mayBeMistyped)
}

// report returns this node's report for the hours and days up to end.
func (r *Reader) report(ctx context.Context, status api.Status, end time.Time) (report, error) {
	own, rows, err := r.usage(ctx, end)
	if err != nil {
		return report{}, err
	}
	pulls, err := r.deps.Transfers.Pulls(ctx, api.PullsRequest{Limit: transfers.MaxPulls})
	if err != nil {
		return report{}, err
	}
	own.Name, own.Problems = r.deps.Machine, sharedProblems(status.Problems)
	own.Registries = registryStates(r.registries(), status.RateLimits, rows)
	own.MostPulled = mostPulled(r.namer().countPulls(pulls, own.Days[0].Start), maxCounts)
	return own, nil
}

func (r *Reader) namer() imageNamer {
	version := r.deps.Version()
	return imageNamer{
		globalName: r.deps.GlobalName,
		cachedTag:  r.deps.Tags.Cached,
		names:      r.canonicalNames.At(version),
		digests:    r.tagDigests.At(version),
	}
}

// usage returns the part of a report that goes into the history, and the daily statistics behind it.
func (r *Reader) usage(ctx context.Context, end time.Time) (report, []api.RegistryFigures, error) {
	t := r.deps.Transfers
	hours, days := emptyPeriods(end)
	hourly, err := t.Savings.Hours(days[0].Start, int(end.Sub(days[0].Start)/time.Hour)+1)
	if err != nil {
		return report{}, nil, fmt.Errorf("reading the hourly statistics: %w", err)
	}
	month := api.FiguresRequest{From: dayOf(days[0].Start), To: dayOf(end), Daily: true}
	rows, err := t.Savings.Savings(ctx, month)
	if err != nil {
		return report{}, nil, fmt.Errorf("reading the daily statistics: %w", err)
	}
	fillPeriods(hours, hourly[len(hourly)-numHours:])
	fillPeriods(days, sumByDay(days, rows, hourly))
	return report{Platform: ownPlatform, Hours: hours, Days: days, nameLists: r.namer().lists(r.deps.Names())}, rows, nil
}

// localNames returns a function that reports whether a name means this machine, and so concerns no other member.
func (r *Reader) localNames(ctx context.Context) func(usedImage) bool {
	byHost := map[string]bool{}
	return func(u usedImage) bool {
		host, _, _ := strings.Cut(u.Name, "/")
		if _, ok := byHost[host]; !ok {
			ref, err := upstream.ParseRef(u.Name)
			byHost[host] = err == nil && r.deps.IsThisMachine(ctx, ref)
		}
		return byHost[host]
	}
}
