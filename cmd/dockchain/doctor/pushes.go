package doctor

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
)

// pushLines checks the pushes of a client that is set up with --strict. running says whether the node is.
func pushLines(ctx context.Context, p setup.Pushes, running bool) []Line {
	switch {
	case len(p.Unsafe) > 0:
		return fail("setup", p.Client+" can push your password and images without TLS",
			"an earlier setup --strict allows plain HTTP for "+strings.Join(p.Unsafe, ", "), p.Fix)
	case len(p.LackTLS) > 0:
		return warn("setup", p.Client+" may fail to push to "+strings.Join(p.LackTLS, ", "),
			"pushes lack the TLS settings in certs.d, because setup found no current node on this machine's loopback",
			p.Fix)
	case p.Listener == nil || !running: // a stopped node is reported with the client's route
		return nil
	}
	if _, err := p.Listener.Ping(ctx); err != nil {
		return warn("setup", p.Client+" cannot push to registries with their own TLS settings",
			"the node's listener for them does not work: "+err.Error(), p.Fix)
	}
	return nil
}
