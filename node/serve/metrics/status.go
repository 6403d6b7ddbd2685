package metrics

import (
	"context"
	"runtime"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/news"
)

func buildTable(version string) prometheus.Collector {
	return newTable(func() string { return version },
		gaugeVec("build_info", "1, with the version of the program.",
			labels{"version", "go", "platform"}, func(version string, emit emitFunc) {
				emit(1, version, runtime.Version(), runtime.GOOS+"/"+runtime.GOARCH)
			}),
	)
}

// statusTable returns a collector of the node's status metrics. If status fails, it omits them: zeros would be
// misleading, and failing the whole scrape would clear all alerts.
func statusTable(status func(context.Context) (api.Status, error)) prometheus.Collector {
	read := func() (api.Status, error) { return status(context.Background()) }
	return newOptionalTable(read,
		gauge("images", "Images held and seeded.",
			func(s api.Status) float64 { return float64(s.Images) }),
		gauge("blob_bytes", "Bytes in the blob store.",
			func(s api.Status) float64 { return float64(s.Bytes) }),
		gauge("ledger_authors", "Authors whose logs are known.",
			func(s api.Status) float64 { return float64(s.Authors) }),
		gauge("ledger_entries", "Ledger entries known.",
			func(s api.Status) float64 { return float64(s.Entries) }),
		gauge("transfers", "Fetches in progress.",
			func(s api.Status) float64 { return float64(len(s.Transfers)) }),
		gaugeVec("problems", "Problems that the node's page and dockchain doctor list.",
			labels{"check", "state"}, func(s api.Status, emit emitFunc) {
				counts := map[[2]string]float64{{"pulls", "fail"}: 0}
				for _, p := range s.Problems {
					counts[[2]string{p.Check, p.State}]++
				}
				for key, n := range counts {
					emit(n, key[:]...)
				}
			}),
		gaugeVec("containerd_problem", "1 for each reason why pulls bypass a node in Kubernetes.",
			labels{"machine", "kind", "problem", "fix"}, func(s api.Status, emit emitFunc) {
				if s.Pod != nil {
					for _, p := range s.Pod.Problems {
						emit(1, s.Pod.Machine, p.Kind, p.Text, p.Fix)
					}
				}
			}),
	)
}

// newsTable returns a collector of the number of user notifications (news) of each kind, including kinds with none. An
// error from counts fails the scrape.
func newsTable(counts func(context.Context) (*api.NewsCounts, error)) prometheus.Collector {
	read := func() (api.NewsCounts, error) {
		c, err := counts(context.Background())
		if err != nil || c == nil {
			return api.NewsCounts{}, err
		}
		return *c, nil
	}
	return newFallibleTable(read,
		gaugeVec("news_open", "Unread news of the images on this machine. A revoked image counts as long as it runs.",
			labels{"kind"}, func(c api.NewsCounts, emit emitFunc) {
				for _, kind := range news.Kinds() {
					open := c.Kinds[kind]
					if kind == api.NewsRevoked {
						open += max(0, len(c.RevokedRunning)-c.Running[kind])
					}
					emit(float64(open), kind)
				}
			}),
		gauge("revoked_running", "Revoked images that containers on this machine run. Needs --watch-docker.",
			func(c api.NewsCounts) float64 { return float64(len(c.RevokedRunning)) }),
	)
}
