package metrics

import (
	"context"
	"runtime"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/internal/news"
	"github.com/dockchains/dockchain/node/internal/views"
)

func buildTable(version string) prometheus.Collector {
	return newTable(func() string { return version },
		gaugeVec("build_info", "1, with the version of the program.",
			labels{"version", "go", "platform"}, func(version string, emit emitFunc) {
				emit(1, version, runtime.Version(), runtime.GOOS+"/"+runtime.GOARCH)
			}),
	)
}

// statusTable reports zeros while status fails.
func statusTable(status func(context.Context) (views.Status, error)) prometheus.Collector {
	read := func() views.Status {
		s, err := status(context.Background())
		if err != nil {
			return views.Status{}
		}
		return s
	}
	return newTable(read,
		gauge("images", "Images held and seeded.",
			func(s views.Status) float64 { return float64(s.Images) }),
		gauge("blob_bytes", "Bytes in the blob store.",
			func(s views.Status) float64 { return float64(s.Bytes) }),
		gauge("ledger_authors", "Authors whose logs are known.",
			func(s views.Status) float64 { return float64(s.Authors) }),
		gauge("ledger_entries", "Ledger entries known.",
			func(s views.Status) float64 { return float64(s.Entries) }),
		gauge("transfers", "Fetches under way.",
			func(s views.Status) float64 { return float64(len(s.Transfers)) }),
	)
}

// newsTable reports every kind of news, even if its count is zero. An error from counts fails the scrape.
func newsTable(counts func(context.Context) (*news.Counts, error)) prometheus.Collector {
	read := func() (map[string]int, error) {
		c, err := counts(context.Background())
		if err != nil || c == nil {
			return nil, err
		}
		return c.Kinds, nil
	}
	return newFallibleTable(read,
		gaugeVec("news_open", "News of the images on this machine that nobody has read yet.",
			labels{"kind"}, func(unread map[string]int, emit emitFunc) {
				for _, kind := range news.Kinds() {
					emit(float64(unread[kind]), kind)
				}
			}),
	)
}
