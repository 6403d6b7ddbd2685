package trustpolicy

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// MaxReports limits the run reports published per four-week period. A run report is a signed statement of how many
// days an image ran and failed. The images that ran on the most days are chosen.
const MaxReports = 50

// reportCheckInterval is how often the node checks whether a reporting period has ended.
const reportCheckInterval = time.Hour

// reportState is the publishing state of run reports, stored under the key "share".
type reportState struct {
	On         bool      `json:"on"`
	LastPeriod time.Time `json:"told,omitzero"` // start of the last fully reported period
}

func (rt *Rater) loadReportState() (s reportState, err error) {
	err = rt.deps.Store.Standing().View(func(txn kv.Txn) error {
		b, err := txn.Get("share")
		if err != nil {
			return ignore(err, kv.ErrNotFound)
		}
		return json.Unmarshal(b, &s)
	})
	return s, err
}

func (rt *Rater) saveReportState(s reportState) error {
	b, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return rt.deps.Store.Standing().Update(func(txn kv.Txn) error { return txn.Set("share", b) })
}

// Reports previews the run reports for the last completed four-week period, without signing them. A run report is a
// signed statement of how many days an image ran and failed.
func (rt *Rater) Reports(context.Context) (api.Reports, error) {
	s, err := rt.loadReportState()
	if err != nil {
		return api.Reports{}, err
	}
	all, err := rt.reports()
	r := api.Reports{On: s.On, Next: ledger.ReportFrom(rt.deps.Clock.Now()).AddDate(0, 0, ledger.ReportDays), Reports: []api.RanReport{}}
	for _, one := range all {
		r.Reports = append(r.Reports, toRanReport(one))
	}
	return r, err
}

func toRanReport(r *ledger.Report) api.RanReport {
	return api.RanReport{Author: string(r.Author), Repo: r.Repo, Release: r.Release, Digest: r.Digest.String(), From: r.From, Days: r.Days, Bad: r.Bad}
}

// ShareReports turns the publishing of run reports on or off. A run report is a signed statement of how many days an
// image ran and failed. Turning it on publishes the reports for the last completed four-week period.
func (rt *Rater) ShareReports(ctx context.Context, req api.ReportsRequest) (api.Reports, error) {
	if !req.On {
		if err := rt.saveReportState(reportState{}); err != nil {
			return api.Reports{}, err
		}
		return rt.Reports(ctx)
	}
	if err := rt.deps.Signer.CheckSingleKey(false); err != nil {
		return api.Reports{}, err
	}
	if rt.deps.Journal == nil {
		return api.Reports{}, fmt.Errorf("%w: this node keeps no journal of containers", api.ErrNotFound)
	}
	if err := rt.saveReportState(reportState{On: true}); err != nil {
		return api.Reports{}, err
	}
	signed, err := rt.publishReports(ctx)
	if err != nil {
		return api.Reports{}, err
	}
	r, err := rt.Reports(ctx)
	r.Reports = signed
	return r, err
}

// publishReports appends to this node's log the reports of how images ran here in the last completed four-week period.
// It does so only if reporting is on and they are not published yet.
func (rt *Rater) publishReports(ctx context.Context) ([]api.RanReport, error) {
	rt.reportMu.Lock()
	defer rt.reportMu.Unlock()
	s, err := rt.loadReportState()
	last := lastPeriodStart(rt.deps.Clock.Now())
	if err != nil || !s.On || !s.LastPeriod.Before(last) {
		return []api.RanReport{}, err
	}
	all, err := rt.reports()
	if err != nil {
		return nil, err
	}
	signed := []api.RanReport{}
	for _, r := range all {
		st, err := r.Attest()
		if err != nil {
			return signed, err
		}
		out, err := rt.deps.Signer.AppendStatement(ctx, st, api.Way{}, func() (uint64, bool, error) { return rt.findDuplicate(st) })
		if err != nil {
			return signed, fmt.Errorf("reporting on %s: %w", r.Repository(), err)
		}
		one := toRanReport(r)
		one.Entry = out.Entry
		signed = append(signed, one)
	}
	return signed, rt.saveReportState(reportState{On: true, LastPeriod: last})
}

// runReports publishes signed reports of how images ran here, every four weeks, until ctx is done.
func (rt *Rater) runReports(ctx context.Context) {
	for ctx.Err() == nil {
		if signed, err := rt.publishReports(ctx); err != nil && ctx.Err() == nil {
			rt.log.Warn("cannot publish run reports; will retry", "err", err)
		} else if len(signed) > 0 {
			rt.log.Info("published run reports for the last four weeks", "images", len(signed))
		}
		select {
		case <-ctx.Done():
		case <-time.After(reportCheckInterval):
		}
	}
}

// findDuplicate returns the index of a valid entry in this author's log that equals st.
func (rt *Rater) findDuplicate(st *ledger.Attest) (entry uint64, is bool, err error) {
	err = rt.eachOwnStatement(func(at uint64, a *ledger.Attest) bool {
		if a.PredicateType == st.PredicateType && a.Subject == st.Subject && bytes.Equal(a.Predicate, st.Predicate) {
			entry, is = at, true
		}
		return !is
	})
	return entry, is, err
}

// lastPeriodStart returns the first day of the last completed four-week period.
func lastPeriodStart(now time.Time) time.Time {
	return ledger.ReportFrom(now).AddDate(0, 0, -ledger.ReportDays)
}

// reports builds the reports of how many days each image ran and failed here in the last completed four-week period.
// They cover only public images: those that others have released or that someone shares.
func (rt *Rater) reports() (all []*ledger.Report, err error) {
	if rt.deps.Journal == nil {
		return nil, nil
	}
	from := lastPeriodStart(rt.deps.Clock.Now())
	for image, days := range rt.deps.Journal.Ran(from, from.AddDate(0, 0, ledger.ReportDays)) {
		r, err := rt.report(image, days, from)
		if err != nil {
			return nil, err
		}
		if r != nil {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(a, b *ledger.Report) int {
		return cmp.Or(cmp.Compare(b.Days, a.Days), cmp.Compare(b.Bad, a.Bad), cmp.Compare(a.Digest, b.Digest))
	})
	return all[:min(len(all), MaxReports)], nil
}

func (rt *Rater) report(image digest.Digest, days runs.Days, from time.Time) (*ledger.Report, error) {
	repo, release, err := rt.ranAs(image)
	if err != nil || repo.Name == "" || (repo.Author != "" && release == 0) || days.Clean+days.Bad == 0 {
		return nil, err
	}
	if by, err := rt.releasers(image); err != nil || repo.Author == rt.deps.Me.ID || (repo.Author == "" && slices.Contains(by, rt.deps.Me.ID)) {
		return nil, err // no reports on the user's own images
	}
	r := &ledger.Report{
		Author:  repo.Author,
		Repo:    repo.Name,
		Release: release,
		Digest:  image,
		From:    from,
		Days:    roundDays(days.Clean + days.Bad),
		Bad:     roundDays(days.Bad),
	}
	if _, err := r.Attest(); errors.Is(err, ledger.ErrBadEntry) {
		return nil, nil // for example, more days than the period has
	}
	return r, nil
}

// roundDays rounds a positive number of days to 1, 3 or whole weeks, so that reports do not reveal exact usage.
func roundDays(days int) int {
	if days <= 0 {
		return 0
	}
	best := 1
	for _, n := range []int{3, 7, 14, 21, ledger.ReportDays} {
		if abs(n-days) < abs(best-days) {
			best = n
		}
	}
	return best
}

func abs(n int) int { return max(n, -n) }
