package cache

import (
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func pushProgram(w *world.World, version byte) *world.Image {
	return w.Registry.PushImage(fmt.Sprint("org/app:", version), gzipLayers(program(1, version)))
}

// pullInTurn lets hq pull a version, and then the others at once. It returns the bytes that hq has sent for them.
func pullInTurn(img *world.Image, hq *world.Member, others ...*world.Member) int64 {
	hq.Pull(img.Name).WantImage(img)
	time.Sleep(5 * time.Second) // for the patch, if hq makes one
	before := hq.Host.BytesSent()
	world.Site(others).Pull(img.Name).WantImage(img)
	return hq.Host.BytesSent() - before
}

// A member may read a repository that has become public, but not its earlier private image.
func TestThreatPatchRevealsPrivateBase(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.Zone("hq"), world.Login("ci"))
		hq, shop, guest := site[0], site.Add(world.Zone("shop"), world.Login("ci")), site.Add(world.Zone("guest"))
		shop.LimitLink(slowLink)
		first, second := pushProgram(w, 1), pushProgram(w, 2)
		w.Registry.MakePrivate(first.Name, "ci")
		pullInTurn(first, hq, shop)
		w.Registry.MakePublic(first.Name)
		hq.LogOut()
		hq.Pull(second.Name).WantImage(second)
		awaitPatch(t, hq, second)
		if isOffered, isSent := getsPatch(t, guest, hq, "", w.Registry.Name+"/org/app", first, second); isOffered || isSent {
			t.Errorf("the patch is offered: %v, and sent: %v", isOffered, isSent)
		}
	})
}

func TestPullDoesNotWaitForSlowMaker(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.Zone("hq"))
		hq, shop := site[0], site.Add(world.Zone("shop"))
		w.Registry.LimitLink(slowLink)
		shop.LimitLink(slowLink)
		pullInTurn(pushProgram(w, 1), hq, shop)
		defer hq.Node.Primary().Patches().Hold()()
		img := pushProgram(w, 2)
		hq.Pull(img.Name).WantImage(img)
		whole := time.Duration(programSize) * time.Second / slowLink
		shop.Pull(img.Name).WantImage(img).WantWithin(2*whole + time.Second/2)
		if lines := shop.Logged("tried to restore a layer"); len(lines) != 1 {
			t.Errorf("it has not waited once: %q", lines)
		}
	})
}
