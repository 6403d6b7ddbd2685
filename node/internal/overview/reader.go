package overview

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/diskspace"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/views"
)

// Deps are the dependencies of a [Reader].
type Deps struct {
	Machine   string // the name that other members show
	Transfers *transfers.Transfers
	Site      *mirror.Site
	Tags      *mirror.Tags
	Cache     *mirror.Cache
	Status    func(context.Context) (views.Status, error)
	// Certificates returns those that the node's listeners serve, by the name of their setting.
	Certificates func() map[string]*x509.Certificate
	PolicyError  func() error    // why trust.toml cannot be loaded
	IsFull       func() bool     // whether images did not fit lately
	Unchecked    func() []string // see mirror.Puller.Unchecked
	IsPinned     func(digest.Digest) bool
	// GlobalName replaces "me", an alias or a domain in an image's name by the author's id. It returns "" if it cannot.
	GlobalName func(name string) string
	Now        func() time.Time
}

// A Reader builds overviews on a running node, and reports to other members.
type Reader struct {
	deps    Deps
	started chan struct{}
}

// NewReader returns a Reader.
func NewReader(deps Deps) *Reader { return &Reader{deps, make(chan struct{})} }

// Start lets the Reader report to members. Their requests can arrive while the node still opens its listeners.
func (r *Reader) Start() { close(r.started) }

// Overview returns the overview of this node, or of its whole site. Both count the holders of images in the site.
func (r *Reader) Overview(ctx context.Context, wholeSite bool) (Overview, error) {
	now := r.deps.Now()
	status, err := r.deps.Status(ctx)
	if err != nil {
		return Overview{}, err
	}
	own, err := r.report(ctx, status, now)
	if err != nil {
		return Overview{}, err
	}
	own.Problems = append(own.Problems, containerProblems(status)...)

	sum := newSummary(now)
	var members []mirror.MemberStatus
	if wholeSite {
		if members, err = r.askMembers(ctx, now, sum); err != nil {
			return Overview{}, err
		}
		sum.add(nameOf(members[0].Member), own)
	} else {
		members = []mirror.MemberStatus{r.deps.Site.LocalStatus(ctx)}
		sum.add("", own)
	}
	o := sum.overview()
	if o.Members = members; r.deps.Site.HasSecret() {
		o.Site = r.deps.Site.Status().Name
	}
	err = r.addImagesAtRisk(ctx, &o, sum.used)
	return o, err
}

// askMembers adds the reports of the other members to sum, and returns the status of all members.
func (r *Reader) askMembers(ctx context.Context, now time.Time, sum *summary) ([]mirror.MemberStatus, error) {
	var members []mirror.MemberStatus
	var g errgroup.Group
	g.Go(func() (err error) {
		members, err = r.deps.Site.SiteMembers(ctx)
		return err
	})
	accept := func(from mirror.Member, b []byte) error {
		got, err := decodeReport(b)
		if err == nil {
			sum.add(cmp.Or(got.Name, nameOf(from)), got)
		}
		return err
	}
	missed, err := r.deps.Site.AskMembers(ctx, peers.OpReport, peers.Encode(reportRequest{now}), accept)
	sum.addMissed(missed)
	err = cmp.Or(g.Wait(), err)
	return members, err
}

func nameOf(m mirror.Member) string { return cmp.Or(m.Name, m.Peer) }

// addImagesAtRisk asks the members which of the used images they hold, and adds the result to o.
func (r *Reader) addImagesAtRisk(ctx context.Context, o *Overview, used []usedImage) error {
	o.MoreImages, used = len(used) > mirror.MaxHolderQuery, firstN(used, mirror.MaxHolderQuery)
	o.AtRisk, o.RecentImages = []ImageAtRisk{}, len(used)
	if len(used) == 0 {
		return nil
	}
	var ids []mirror.ImageID
	var platforms []string
	for _, u := range used {
		ids, platforms = append(ids, u.id()), union(platforms, u.PulledOn)
	}
	holders, err := r.deps.Cache.Holders(ctx, ids, platforms...)
	if err != nil {
		return fmt.Errorf("looking for the holders of images: %w", err)
	}
	all := imagesAtRisk(used, holders, o.Site != "")
	o.AtRiskTotal, o.Missed = len(all), max(o.Missed, holders.Unknown)
	for _, img := range firstN(all, maxAtRisk) {
		img.Pinned = r.deps.IsPinned(img.Digest)
		o.AtRisk = append(o.AtRisk, img)
	}
	return nil
}

// HandleReport sends this node's report to a member.
func (r *Reader) HandleReport(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	if !r.deps.Site.HasSecret() || !r.deps.Site.IsMember(from) {
		return nil, errdefs.ErrNotFound
	}
	select {
	case <-r.started:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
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
	return peers.Encode(own), nil
}

// Problems returns what needs attention on the node with this status. The page, status, doctor and the metrics all
// show this list.
func (r *Reader) Problems(status views.Status) []views.CacheProblem {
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
	if disk, err := diskspace.Of(status.Home); err == nil {
		s.disk = &disk
	}
	return firstN(s.problems(), maxProblems)
}

func (r *Reader) registries() []mirror.RegistryContact {
	return slices.DeleteFunc(r.deps.Tags.Registries(), mayBeMistyped)
}

// report returns this node's report for the hours and days up to end.
func (r *Reader) report(ctx context.Context, status views.Status, end time.Time) (report, error) {
	t := r.deps.Transfers
	hours, days := emptyPeriods(end)
	hourly, err := t.Savings.Hours(days[0].Start, int(end.Sub(days[0].Start)/time.Hour)+1)
	if err != nil {
		return report{}, fmt.Errorf("reading the hourly statistics: %w", err)
	}
	month := transfers.FiguresRequest{From: dayOf(days[0].Start), To: dayOf(end), Daily: true}
	rows, err := t.Savings.Savings(ctx, month)
	if err != nil {
		return report{}, fmt.Errorf("reading the daily statistics: %w", err)
	}
	pulls, err := t.Pulls(ctx, transfers.PullsRequest{Limit: transfers.MaxPulls})
	if err != nil {
		return report{}, err
	}
	namer := imageNamer{r.deps.GlobalName, r.deps.Tags.Cached}
	fillPeriods(hours, hourly[len(hourly)-numHours:])
	fillPeriods(days, sumByDay(days, rows, hourly))
	return report{
		Name:       r.deps.Machine,
		Platform:   ownPlatform,
		Problems:   status.Problems,
		Registries: registryStates(r.registries(), status.RateLimits, rows),
		Hours:      hours,
		Days:       days,
		MostPulled: mostPulled(namer.countPulls(pulls, days[0].Start), maxCounts),
		Used:       namer.usedImages(t.PullList.Recent(), r.deps.Now()),
	}, nil
}
