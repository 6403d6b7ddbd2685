package mirror

import "github.com/dockchains/dockchain/node/internal/transfers"

// ServedCounter returns a function that adds n bytes served from repository name to the pull statistics. cached says
// that the bytes were already stored, so the client did not wait for a download.
func (p *Puller) ServedCounter(name string, cached bool) (count func(n int64)) {
	registry := transfers.ReleasedLabel
	if p.IsThirdParty(name) {
		registry = transfers.RegistryOf(name)
	}
	return func(n int64) { p.deps.Transfers.Savings.AddServed(registry, n, cached) }
}
