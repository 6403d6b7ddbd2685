package mirror

import (
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Puller answers pulls of clients of the registry.
type Puller struct {
	*Room

	log              *slog.Logger
	Upstream         Upstream // nil: names in other registries are not resolved
	Grants           Grants
	layers           *transfers.Tasks[*layerDownload]
	slowHosts        transfers.Cooldown // registries that gave less than slow neighbours
	stalledHosts     transfers.Cooldown // registries that gave nothing where others did
	available        availabilityCache
	heads            headCache
	probes           visibilityProbes
	upstreamStats    upstreamStats
	visibilityChecks *transfers.Tasks[*Visibility] // registries what they give to anybody
	permits          permits
}

// NewPuller asks no registry yet.
func NewPuller(r *Room, upstream Upstream, log *slog.Logger) *Puller {
	return &Puller{
		Room: r, log: log, Upstream: upstream,
		layers: transfers.NewTasks[*layerDownload](maxLayers, r.Transfers.PullConfig.Linger),

		visibilityChecks: transfers.NewTasks[*Visibility](maxVisibilityChecks, visibilityCheckTimeout),
	}
}

// Stop ends what comes from registries.
func (p *Puller) Stop() {
	p.visibilityChecks.StopAll()
	p.layers.StopAll()
}
