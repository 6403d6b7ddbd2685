package images

import (
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Fetcher fetches images.
type Fetcher struct {
	*Room

	log *slog.Logger
	// Exporters write images out, by transport name: "oci", "docker-archive".
	Exporters    map[string]Exporter
	Engine       Engine // nil: no Docker Engine here
	deliveries   *transfers.Tasks[*delivery]
	previewTasks *transfers.Tasks[*previewTask]
	previews     previews
}

// NewFetcher makes room for fetches.
func NewFetcher(r *Room, exporters map[string]Exporter, engine Engine, log *slog.Logger) *Fetcher {
	return &Fetcher{
		Room: r, log: log, Exporters: exporters, Engine: engine,
		deliveries:   transfers.NewTasks[*delivery](maxDeliveries, r.Transfers.PullConfig.Linger),
		previewTasks: transfers.NewTasks[*previewTask](maxDeliveries, r.Transfers.PullConfig.Linger),
	}
}

// Stop ends what is fetched for clients of the registry.
func (fetcher *Fetcher) Stop() {
	fetcher.previewTasks.StopAll()
	fetcher.deliveries.StopAll()
}
