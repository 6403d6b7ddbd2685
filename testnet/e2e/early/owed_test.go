//go:build e2e

package early

import (
	"os"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// A container keeps the snapshots of a lost image, so containerd does not download them in the next pull.
func TestDockerLostNodeWithoutEarlyStarts(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	l.run(app)
	l.node.Kill()
	must(t, os.RemoveAll(l.node.Home()))
	l.node = testnet.Run(t, fixture.Program(t), l.node.Home(), "--config", "/etc/node.toml", "--registry", "127.0.0.1:5000")
	testnet.Await(t, "the image to go", func() bool { return !strings.Contains(l.docker.Must("images"), "org/app") })
	l.throttle(100 * trickle)
	l.run(app).read(30)()
	l.awaitOrdinary()
	l.docker.Must("image", "inspect", app)
}
