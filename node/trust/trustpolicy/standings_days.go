package trustpolicy

import (
	"maps"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/reputation/runs"
)

// An opinion is one person's experience with a repository. A day counts once, however many versions ran on it. All
// times are in UTC.
type opinion struct {
	endorsed bool
	local    map[time.Time]bool       // days in the local journal; true if any run failed
	reported map[time.Time]periodDays // by the start of the reporting period
}

func newOpinion() *opinion {
	return &opinion{local: map[time.Time]bool{}, reported: map[time.Time]periodDays{}}
}

func (o *opinion) addDay(day time.Time, bad bool) { o.local[day] = o.local[day] || bad }

func (o *opinion) addReport(r *ledger.Report) {
	from := r.From.UTC()
	o.reported[from] = o.reported[from].plus(periodDays{ran: r.Days, bad: r.Bad, worst: r.Bad})
}

// voice returns the opinion without a weight.
func (o *opinion) voice() runs.Voice {
	periods := maps.Clone(o.reported)
	for day, bad := range o.local {
		from, one := ledger.ReportFrom(day), periodDays{ran: 1}
		if bad {
			one.bad = 1
		}
		periods[from] = periods[from].plus(one)
	}
	v := runs.Voice{Endorsed: o.endorsed}
	for _, p := range periods {
		v.Days = v.Days.Add(p.capped())
	}
	return v
}

// periodDays sums the reports for one period. Reports do not name their days, so they cannot be united.
type periodDays struct {
	ran, bad int
	worst    int // most bad days in a single report
}

func (p periodDays) plus(q periodDays) periodDays {
	return periodDays{ran: p.ran + q.ran, bad: p.bad + q.bad, worst: max(p.worst, q.worst)}
}

// capped scales the days down to the length of a period. Clean reports never hide the bad days of another.
func (p periodDays) capped() runs.Days {
	ran := min(p.ran, ledger.ReportDays)
	bad := max(p.worst, (p.bad*ran+p.ran-1)/p.ran) // rounded up
	return runs.Days{Clean: ran - bad, Bad: bad}
}
