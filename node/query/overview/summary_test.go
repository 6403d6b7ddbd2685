package overview

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

func TestRegistryStates(t *testing.T) {
	t.Parallel()
	contacts := []tags.RegistryContact{
		{Host: "up", AnsweredLately: true},
		{Host: "low", AnsweredLately: true},
		{Host: "down", AnsweredLately: true, Symptom: "errors"},
		{Host: "429", Symptom: "errors", IsRateLimited: true},
		{Host: "quiet", LastAnswer: earlier},
	}
	limits := []api.RateLimit{{Registry: "low", Limit: 100}, {Registry: "up", Limit: 100, Remaining: 99}}
	rows := []api.RegistryFigures{{Registry: "unasked"}, {Registry: transfers.ReleasedLabel}}
	var got []string
	for _, r := range registryStates(contacts, limits, rows) {
		got = append(got, r.Host+" "+r.State)
	}
	want := []string{"down failing", "429 limited", "low limited", "up ok", "quiet idle", "unasked idle"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestSummaryMergesMembers(t *testing.T) {
	t.Parallel()
	a, b := sampleReport(), sampleReport()
	b.Registries[0].State, b.Registries[0].Since, b.Used[0] = registryFailing, earlier, usedImage{Name: postgres, Digest: other, At: earlier}
	s := newSummary(now)
	s.add("b", b)
	s.add("a", a)
	s.addMissed([]api.SiteMember{
		{Name: "dead", Reason: site.ReasonSilent},
		{Name: "off", Reason: site.ReasonLeft},
		{Peer: "old", Reason: site.ReasonUnsupported},
	})
	o := s.overview()
	var problems []string
	for _, p := range o.Problems {
		problems = append(problems, fmt.Sprint(p.Check, p.Members))
	}
	want := []any{
		[]string{"disk[a b]", "members[dead]", "members[old]"},
		[]api.RegistryState{{Host: "docker.io", State: registryFailing, Since: earlier, Members: []string{"b"}, Pulls: 6}},
		[]api.PullCount{{Name: postgres, Pulls: 6}}, a.Used, int64(10), 3,
	}
	got := []any{problems, o.Registries, o.MostPulled, s.used, o.Hours[0].FromDisk, o.Missed}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
