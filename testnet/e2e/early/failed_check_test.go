//go:build e2e

package early

import (
	"os"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// Without FUSE the snapshotter's start check fails. Complete layers need no FUSE, so only that check keeps them from
// being mounted.
func TestDockerFailedCheck(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	const fuse, hidden = "/dev/fuse", "/dev/hidden" // the sandbox has its own /dev
	must(t, os.Rename(fuse, hidden))
	l := newDockerLab(t)
	l.throttle(fullSpeed)
	l.run(app).read(39)()
	l.wantTars(0)
	l.wantOrdinaryTree(l.tree(mountpaths.SnapshotterName))

	// The layers that an earlier run has mounted are unpacked too.
	l.reboot(func() { must(t, os.Rename(hidden, fuse)) })
	image := l.push(imageOn(t, l.base, "other"), "other")
	l.run(image).send("cat top")("other")
	l.wantTars(1)
	l.reboot(func() { must(t, os.Rename(fuse, hidden)) })
	l.run(image).send("cat top")("other")
	l.wantTars(0)
}
