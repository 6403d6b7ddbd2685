package transfers

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

const (
	// slowPullSeconds is the duration from which a pull's record explains why it was slow.
	slowPullSeconds = 2
	// A phase is reported as a cause of a slow pull if it took at least this many seconds and this fraction of the
	// pull.
	minCauseSeconds, minCauseFraction = 1, 0.1
	// maxCauses limits the phases reported as causes of a slow pull.
	maxCauses = 3
)

// record returns o's PullRecord for display, with phase times and the causes of slowness. The caller holds mu.
func (o *TrackedPull) record(now time.Time) api.PullRecord {
	r := o.PullRecord
	if o.restored { // the saved record is already complete
		return r
	}
	of := func(on int) float64 { return o.phases[on].seconds(now) }
	r.PullTimes = api.PullTimes{Answer: of(PhaseResolve), Queue: of(PhaseQueue), Silence: of(PhaseIdle), Registry: of(PhaseRegistry), Neighbours: of(PhaseNeighbours),
		Peers: of(PhasePeers)}
	if r.State == api.PullRunning {
		r.Seconds = max(r.Seconds, now.Sub(r.Started).Seconds())
	}
	why := slowReasonOf(&r)
	switch {
	case r.State != api.PullFailed:
		r.Cause = api.PullCause{}
	case r.Cause.Kind != "":
	case o.progress.isAborted():
		r.Cause = api.PullCause{Kind: api.CauseLeft, Text: "the client left before it had everything"}
	default:
		r.Cause = api.PullCause{Kind: api.CauseOther, Text: r.Why}
	}
	if r.Cause.Text != "" { // it comes first, so that it is never cut off
		why = slices.Insert(why, 0, r.Cause.Text)
		r.Why = strings.Trim(strings.Replace("; "+r.Why, "; "+r.Cause.Text, "", 1), "; ")
	}
	if r.Why != "" {
		why = append(why, r.Why)
	}
	r.Why = truncate(strings.Join(why, "; "), maxReasonLen)
	return r
}

// slowReasonOf reports what a slow pull spent most of its time on.
func slowReasonOf(r *api.PullRecord) (why []string) {
	type cause struct {
		seconds float64
		text    string
	}
	if r.Seconds < slowPullSeconds {
		return nil
	}
	took := func(s float64) string { return units.Duration(time.Duration(s * float64(time.Second))) }
	rate := func(n int64, s float64) string { return units.Bytes(int64(float64(n)/max(s, 0.001))) + "/s" }
	causes := []cause{
		{r.Answer, "finding the image took " + took(r.Answer)},
		{r.Queue, took(r.Queue) + " in a queue"},
		{r.Silence, "waited " + took(r.Silence) + " for a neighbour"},
		{r.Registry, "the registry gave " + rate(r.FromUpstream, r.Registry)},
		{r.Neighbours, "neighbours gave " + rate(r.FromNeighbours, r.Neighbours)},
	}
	if n := r.FromPeers - r.FromNeighbours; n > 0 { // for a released image, n is known only at the end
		causes = append(causes, cause{r.Peers, "peers gave " + rate(n, r.Peers)})
	}
	slices.SortStableFunc(causes, func(a, b cause) int { return cmp.Compare(b.seconds, a.seconds) })
	for _, c := range causes[:maxCauses] {
		if c.seconds >= minCauseSeconds && c.seconds >= minCauseFraction*r.Seconds {
			why = append(why, c.text)
		}
	}
	return why
}

// clientLeft is the reason recorded when a client cancels its request.
const clientLeft = "the client left before there was an answer"
