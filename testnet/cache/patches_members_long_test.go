//go:build long

package cache

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestFarMemberGetsPatch(t *testing.T) {
	for _, isPrivate := range []bool{false, true} {
		t.Run(fmt.Sprint("private=", isPrivate), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(1, world.Zone("hq"), world.Login("ci"))
				hq, shop := site[0], site.Add(world.Zone("shop"), world.Login("ci"))
				shop.LimitLink(slowLink)
				first, second := pushProgram(w, 1), pushProgram(w, 2)
				if isPrivate {
					w.Registry.MakePrivate(first.Name, "ci")
				}
				pullInTurn(first, hq, shop)
				hq.Pull(second.Name).WantImage(second)
				awaitPatch(t, hq, second)
				if sent := pullInTurn(second, hq, shop); sent > smallUpdate || patchesMade(shop) > 0 {
					t.Errorf("the update costs %d bytes, and the shop has made %d patches", sent, patchesMade(shop))
				}
				w.Registry.WantCopies(second, 1.01)
				pulls, err := shop.API().Pulls(t.Context(), api.PullsRequest{})
				if err != nil || pulls[0].FromPeers > smallUpdate || pulls[0].FromDisk < programSize-smallUpdate {
					t.Errorf("the pulls are %+v, %v", pulls, err)
				}

				guest := site.Add(world.Zone("guest")) // it has no login
				isOffered, isSent := getsPatch(t, guest, hq, "", w.Registry.Name+"/org/app", first, second)
				if isOffered == isPrivate || isSent == isPrivate {
					t.Errorf("a member without permits is offered the patch: %v, and sent it: %v", isOffered, isSent)
				}
			})
		})
	}
}

func TestNearAndFastMembersGetNoPatch(t *testing.T) {
	for name, c := range map[string]struct {
		zone string
		link float64
	}{"slow local network": {"hq", slowLink}, "fast zone": {"shop", 1e9}} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(1, world.Zone("hq"))
				hq, other := site[0], site.Add(world.Zone(c.zone))
				other.LimitLink(c.link)
				pullInTurn(pushProgram(w, 1), hq, other)
				pullInTurn(pushProgram(w, 2), hq, other)
				if lines := append(hq.Logged("patch"), other.Logged("patch")...); len(lines) > 0 {
					t.Errorf("they have logged %q", lines)
				}
			})
		})
	}
}

// The patch takes longer than members wait for a silent one.
func TestZoneWaitsForOnePatch(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(1, world.Zone("hq"))
		hq := site[0]
		for range 4 {
			site.Add(world.Zone("shop"))
		}
		w.Registry.LimitLink(slowLink)
		hq.LimitLink(slowLink)
		pullInTurn(pushProgram(w, 1), hq, site[1:]...)
		changed := program(1, 2)
		copy(changed, program(2, 2)[:programSize/4])
		img := w.Registry.PushImage("org/app:2", gzipLayers(changed))
		hq.Pull(img.Name).WantImage(img)
		hq.LimitLink(slowLink / 15)
		if sent := pullInTurn(img, hq, site[1:]...); sent > programSize/4+smallUpdate {
			t.Errorf("the update of four members costs %d bytes", sent)
		}
		w.Registry.WantCopies(img, 1.05)
	})
}
