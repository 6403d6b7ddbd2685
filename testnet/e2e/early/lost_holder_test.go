//go:build e2e

package early

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// Once the only holder has left, the registry answers a container's reads, also after a restart of the node.
func TestDockerLostHolder(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	c := l.run(app)
	l.holder.Kill()
	l.throttle(4 * trickle)
	c.read(37)()
	wantEarly(t, l.node)

	l.node.Kill()
	l.startNode(l.node.Home())
	c.read(20)()
	wantEarly(t, l.node)

	l.throttle(fullSpeed)
	for i := range dataFiles { // while the layer completes, and is verified
		c.read(i)()
	}
	l.awaitOrdinary()
}
