package overview

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Limits of a report. Lengths are in bytes.
const (
	MaxReport     = site.MaxViewResponse
	maxProblems   = 32
	maxRegistries = 64
	maxCounts     = 100
	maxUsed       = api.MaxHolderQuery + 1 // the last one shows that there are more
	maxRemoved    = 100
	maxLabel      = 64
	maxText       = 1000
	maxFix        = 16 << 10 // a fix may repeat all mirrors of a machine
)

// reportRequest is the request of peers.OpReport.
type reportRequest struct {
	Now time.Time `json:"now"` // the sender's time, so that all members report the same periods
}

// report is the response of peers.OpReport. Unknown fields are ignored, for compatibility between versions.
type report struct {
	Name       string                `json:"name,omitempty"`     // the machine's name
	Platform   string                `json:"platform,omitempty"` // that of the machine
	Problems   []health.CacheProblem `json:"problems,omitempty"`
	Registries []api.RegistryState   `json:"registries,omitempty"`
	Hours      []api.PeriodBytes     `json:"hours"`
	Days       []api.PeriodBytes     `json:"days"`
	MostPulled []api.PullCount       `json:"most_pulled,omitempty"`
	nameLists
}

func decodeReportRequest(b []byte) (q reportRequest, err error) {
	if json.Unmarshal(b, &q) != nil || q.Now.IsZero() || !validTimes(q.Now) {
		return q, fmt.Errorf("%w: invalid request for a report", api.ErrMalformed)
	}
	return q, nil
}

// decodeReport decodes and validates a member's report, and cleans its texts.
func decodeReport(b []byte) (r report, err error) {
	if len(b) > MaxReport || json.Unmarshal(b, &r) != nil || !r.check() {
		return report{}, fmt.Errorf("%w: a member sent an invalid report", api.ErrMalformed)
	}
	return r, nil
}

func (r *report) check() bool {
	r.Name, r.Platform = peers.CleanText(r.Name, maxLabel), peers.CleanText(r.Platform, maxLabel)
	return checkAll(r.Problems, maxProblems, checkProblem) &&
		checkAll(r.Registries, maxRegistries, checkRegistryState) &&
		checkAll(r.Hours, numHours, checkPeriodBytes) &&
		checkAll(r.Days, numDays, checkPeriodBytes) &&
		checkAll(r.MostPulled, maxCounts, checkPullCount) &&
		checkAll(r.Used, maxUsed, (*usedImage).check) &&
		checkAll(r.Pinned, maxUsed, (*usedImage).check) &&
		checkAll(r.Unserved, maxUsed, (*usedImage).checkName) &&
		checkAll(r.Removed, maxRemoved, (*usedImage).checkName)
}

func checkAll[T any](all []T, limit int, check func(*T) bool) bool {
	for i := range all {
		if i == limit || !check(&all[i]) {
			return false
		}
	}
	return true
}

func checkProblem(p *health.CacheProblem) bool {
	p.Check, p.Members = peers.CleanText(p.Check, maxLabel), nil
	p.Text, p.Cause = peers.CleanText(p.Text, maxText), peers.CleanText(p.Cause, maxText)
	p.Fix = peers.CleanText(p.Fix, maxFix)
	return p.State == stateFail || p.State == stateWarn
}

func checkRegistryState(r *api.RegistryState) bool {
	r.Host, r.Members = peers.CleanText(r.Host, maxText), nil
	if l := r.RateLimit; l != nil {
		if l.Registry = r.Host; min(l.Limit, l.Remaining, l.Window) < 0 || !validTimes(l.Checked) {
			return false
		}
	}
	return rank(r.State) >= 0 && peers.ValidAmounts(r.Pulls, r.OldAnswers) && validTimes(r.Since, r.LastAnswer)
}

func checkPeriodBytes(p *api.PeriodBytes) bool {
	return peers.ValidAmounts(p.FromDisk, p.FromPeers, p.FromUpstream)
}

func checkPullCount(c *api.PullCount) bool { return isImageName(c.Name) && peers.ValidAmounts(c.Pulls) }

func (u *usedImage) check() bool { return u.Digest != "" && u.checkName() }

// checkName is check for a name that needs no digest.
func (u *usedImage) checkName() bool {
	return isImageName(u.Name) && isOptionalDigest(u.Digest) && validTimes(u.At) && len(u.Bypass) <= maxLabel &&
		checkAll(u.Platforms, transfers.MaxUsedPlatforms, cleanLabel)
}

func cleanLabel(s *string) bool {
	*s = peers.CleanText(*s, maxLabel)
	return true
}

// isImageName keeps a member from putting a link or a path behind the page's buttons.
func isImageName(name string) bool {
	_, asCached := upstream.ParseRef(name)
	_, asPublished := upstream.ParseRef("localhost/" + name)
	return asCached == nil || asPublished == nil
}

// validTimes reports whether all times are zero or plausible. Go parses some times that it refuses to encode.
func validTimes(all ...time.Time) bool {
	return !slices.ContainsFunc(all, func(t time.Time) bool {
		_, err := t.MarshalJSON()
		return err != nil || (!t.IsZero() && (t.Year() < 1970 || t.Year() > 9000))
	})
}
