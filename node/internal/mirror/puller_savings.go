package mirror

import "github.com/dockchains/dockchain/node/internal/transfers"

// ServedCounter returns a function that counts the bytes served to a client under name. If cached is set, the client
// did not have to wait for them.
func (p *Puller) ServedCounter(name string, cached bool) (count func(n int64)) {
	registry := transfers.ReleasedLabel
	if p.IsThirdParty(name) {
		registry = transfers.RegistryOf(name)
	}
	return func(n int64) { p.deps.Transfers.Savings.AddServed(registry, n, cached) }
}
