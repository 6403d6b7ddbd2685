package overview

import (
	"cmp"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// maxSiteProblems limits the distinct problems in an overview.
const maxSiteProblems = 100

// A summary merges reports as they arrive.
type summary struct {
	problems    map[problemKey]health.CacheProblem
	registries  registryTable
	hours, days []api.PeriodBytes
	pulls       map[string]int64
	used        []usedImage
	missed      int
}

// problemKey is equal for members that have the same problem.
type problemKey struct{ state, text, cause, fix string }

func newSummary(now time.Time) *summary {
	s := &summary{problems: map[problemKey]health.CacheProblem{}, registries: registryTable{}, pulls: map[string]int64{}}
	s.hours, s.days = emptyPeriods(now)
	return s
}

// add adds the report of the named member. The name is "" in the overview of one node.
func (s *summary) add(member string, r report) {
	s.addProblems(member, r.Problems)
	for _, registry := range r.Registries {
		if member != "" && rank(registry.State) > rank(registryOK) {
			registry.Members = []string{member}
		}
		s.registries.add(registry)
	}
	addPeriods(s.hours, r.Hours)
	addPeriods(s.days, r.Days)
	for _, c := range r.MostPulled {
		s.pulls[c.Name] += c.Pulls
	}
	for _, u := range slices.Concat(r.Used, r.Unserved) {
		if u.Bypass != "" {
			u.BypassOn = member
		}
		if r.Platform != "" {
			u.PulledOn = u.platformsOn(r.Platform)
		}
		s.used = append(s.used, u)
	}
	s.used = newestUses(append(s.used, r.Pinned...)) // a pin may be for any platform
}

func (s *summary) addProblems(member string, all []health.CacheProblem) {
	for _, p := range all {
		key := problemKey{p.State, p.Text, p.Cause, p.Fix}
		if member != "" {
			p.Members = append(s.problems[key].Members, member)
		}
		s.problems[key] = p
	}
}

// addMissed adds the members that sent no report.
func (s *summary) addMissed(members []api.SiteMember) {
	s.missed += len(members)
	for _, m := range members {
		var found problemList
		found.add("members", memberProblem(m))
		s.addProblems(nameOf(m), found)
	}
}

// overview returns the parts of an Overview that come from reports alone.
func (s *summary) overview() api.Overview {
	problems := []health.CacheProblem{}
	for _, p := range s.problems {
		slices.Sort(p.Members)
		problems = append(problems, p)
	}
	slices.SortFunc(problems, func(a, b health.CacheProblem) int {
		return cmp.Or(
			cmp.Compare(a.State, b.State), // stateFail sorts first
			cmp.Compare(len(b.Members), len(a.Members)),
			cmp.Compare(a.Text, b.Text), cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.Fix, b.Fix))
	})
	return api.Overview{
		Problems:   firstN(problems, maxSiteProblems),
		Registries: s.registries.sorted(),
		Missed:     s.missed,
		Hours:      s.hours,
		Days:       s.days,
		MostPulled: mostPulled(s.pulls, maxMostPulled),
	}
}
