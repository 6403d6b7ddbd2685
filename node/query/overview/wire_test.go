package overview

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func sampleReport() report {
	return report{
		Problems:   []health.CacheProblem{{Check: "disk", State: stateFail, Text: "the disk is full"}},
		Registries: []api.RegistryState{{Host: "docker.io", State: registryOK, Pulls: 3}},
		Hours:      []api.PeriodBytes{{FromDisk: 5}},
		MostPulled: []api.PullCount{{Name: postgres, Pulls: 3}},
		nameLists:  nameLists{Used: []usedImage{{Name: postgres, Digest: one, At: now}}},
	}
}

func TestDecodeReport(t *testing.T) {
	t.Parallel()
	dirty := sampleReport()
	dirty.Problems[0].Text += "\x1b"
	dirty.Problems[0].Members, dirty.Registries[0].Members = []string{"another"}, []string{"another"}
	got, err := decodeReport(peers.Encode(dirty))
	if diff := cmp.Diff(sampleReport(), got, cmp.AllowUnexported(report{})); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	for name, spoil := range map[string]func(*report){
		"too many hours":   func(r *report) { r.Hours = make([]api.PeriodBytes, numHours+1) },
		"negative bytes":   func(r *report) { r.Hours[0].FromPeers = -1 },
		"a huge count":     func(r *report) { r.MostPulled[0].Pulls = 1 << 62 },
		"an unknown state": func(r *report) { r.Registries[0].State = "great" },
		"a link":           func(r *report) { r.Used[0].Name = "magnet:?xt=urn:btih:1" },
		"a bad digest":     func(r *report) { r.Used[0].Digest = "sha256:.." },
	} {
		r := sampleReport()
		spoil(&r)
		if _, err := decodeReport(peers.Encode(r)); err == nil {
			t.Errorf("a report with %s is accepted", name)
		}
	}
}

func FuzzReport(f *testing.F) {
	f.Add(peers.Encode(sampleReport()))
	f.Add(peers.Encode(reportRequest{now}))
	f.Add([]byte(`{"now":"0000-01-01T00:00:00Z","registries":[{"state":"ok","since":"2026-01-01T00:00:00+24:00"}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		s := newSummary(now)
		if q, err := decodeReportRequest(b); err == nil {
			s = newSummary(q.Now)
		}
		if r, err := decodeReport(b); err == nil {
			s.add("a", r)
		}
		if _, err := json.Marshal([]any{s.overview(), s.used}); err != nil {
			t.Error(err)
		}
	})
}
