//go:build long

package access

// The table of docs/privacy.md. One node, the holder, gets an image in each way, and every requester asks for each.

import (
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestAccessTable(t *testing.T) {
	t.Parallel()
	for setup, tt := range map[holderSetup]struct{ atFirst, afterRestart registryState }{
		defaultHolder:  {registriesUp, registriesDown},
		relayingHolder: {registriesDown, registriesUp},
		privateHolder:  {registriesUp, registriesDown},
	} {
		t.Run(string(setup), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				l := newAccessLab(t, setup)
				l.inStates("at first", tt.atFirst, l.askAll)
				l.holder.Restart()
				l.inStates("after a restart", tt.afterRestart, l.askAll)
				l.restartWith(func(cfg *node.Config) { cfg.RegistryCA, cfg.LoginsFor = "", "none" })
				l.inStates("with --logins-for none", tt.atFirst, func() { l.askClient("user", l.holder.Skopeo()) })
				l.shareAll() // last, because it makes images public
			})
		})
	}
}
