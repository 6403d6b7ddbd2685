package overview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Values of RegistryState.State.
const (
	registryIdle    = "idle"
	registryOK      = "ok"
	registryLimited = "limited"
	registryFailing = "failing"
)

// rank orders the states of a registry: the highest one is shown. It is -1 for an unknown state.
func rank(state string) int {
	return slices.Index([]string{registryIdle, registryOK, registryLimited, registryFailing}, state)
}

// registryTable merges what is known about registries, by host.
type registryTable map[string]api.RegistryState

func (t registryTable) add(r api.RegistryState) {
	sum := t[r.Host]
	if rank(r.State) > rank(sum.State) {
		sum.Host, sum.State = r.Host, r.State
	}
	if !r.Since.IsZero() && (sum.Since.IsZero() || r.Since.Before(sum.Since)) {
		sum.Since = r.Since
	}
	if r.LastAnswer.After(sum.LastAnswer) {
		sum.LastAnswer = r.LastAnswer
	}
	if r.RateLimit != nil && (sum.RateLimit == nil || r.RateLimit.Remaining < sum.RateLimit.Remaining) {
		sum.RateLimit = r.RateLimit
	}
	sum.OldAnswers += r.OldAnswers
	sum.Pulls += r.Pulls
	sum.Members = append(sum.Members, r.Members...)
	t[r.Host] = sum
}

// sorted returns at most maxRegistries rows: the worst state first, then the most pulls.
func (t registryTable) sorted() []api.RegistryState {
	all := slices.AppendSeq([]api.RegistryState{}, maps.Values(t))
	for _, r := range all {
		slices.Sort(r.Members)
	}
	slices.SortFunc(all, func(a, b api.RegistryState) int {
		return cmp.Or(cmp.Compare(rank(b.State), rank(a.State)), cmp.Compare(b.Pulls, a.Pulls), cmp.Compare(a.Host, b.Host))
	})
	return firstN(all, maxRegistries)
}

// registryStates returns the registries that one node has asked, or that its clients have pulled from.
func registryStates(
	contacts []tags.RegistryContact, limits []api.RateLimit, rows []api.RegistryFigures,
) []api.RegistryState {
	t := registryTable{}
	for _, row := range rows {
		if row.Registry != transfers.ReleasedLabel && row.Registry != transfers.OthersLabel {
			t.add(api.RegistryState{Host: row.Registry, State: registryIdle, Pulls: row.Pulls})
		}
	}
	for _, c := range contacts {
		t.add(api.RegistryState{
			Host:       c.Host,
			State:      stateOf(c),
			Since:      c.FailingSince,
			LastAnswer: c.LastAnswer,
			OldAnswers: int64(c.OldAnswers),
		})
	}
	for _, l := range limits {
		r := api.RegistryState{Host: l.Registry, State: registryIdle, RateLimit: &l}
		if rateLimitProblem(l) != nil {
			r.State = registryLimited
		}
		t.add(r)
	}
	return t.sorted()
}

func stateOf(c tags.RegistryContact) string {
	switch {
	case c.IsRateLimited:
		return registryLimited
	case c.Symptom != "":
		return registryFailing
	case c.AnsweredLately:
		return registryOK
	}
	return registryIdle
}

func rateLimitProblem(l api.RateLimit) *health.Problem {
	return health.RateLimit(l.Registry, int64(l.Remaining), int64(l.Limit), time.Duration(l.Window)*time.Second)
}
