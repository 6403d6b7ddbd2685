package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// checkMounts checks the service that mounts layers for lazy pulls, if it is set up or has mounts.
func checkMounts(ctx context.Context, p *Patient) (lines []Line) {
	node, is := p.Node.(interface {
		Mounts(context.Context) (api.MountsStatus, error)
	})
	if !is || !p.Running {
		return nil
	}
	all, err := node.Mounts(ctx)
	if err != nil {
		return nil // node errors are reported by another check
	}
	if p.StartsEarly || len(p.EarlyClients) > 0 || all.Service || len(all.Layers) > 0 {
		lines = mountLines(all, p.EarlyClients)
	}
	lines = append(lines, heldLines(all.Held)...)
	for _, c := range all.FalseClaims {
		lines = append(lines, falseClaimLines(c)...)
	}
	return lines
}

// heldLines reports the disk space that only running containers still need.
func heldLines(held []api.MountStatus) []Line {
	if len(held) == 0 {
		return nil
	}
	var size int64
	var images []string
	for _, l := range held {
		size, images = size+l.Size, append(images, l.Image)
	}
	slices.Sort(images)
	lines := ok("early", fmt.Sprintf("containers that started early hold %s of layers: %s",
		units.Bytes(size), strings.Join(slices.Compact(images), ", ")))
	lines[0].Tip = "restart these containers to free the space"
	return lines
}

// falseClaimLines reports a member's lie about a layer. It is only a warning, because the node keeps the proof for good.
func falseClaimLines(c api.FalseClaim) []Line {
	return warn("early",
		fmt.Sprintf("member %s gave false contents for a layer of %s on %s", c.Peer, c.Image, c.Time.Format(time.DateOnly)),
		fmt.Sprintf("layer %s: %s; used by: %s", c.Digest, c.Why, cmp.Or(strings.Join(c.Users, ", "), "none recorded")),
		"remove these containers and images and anything built from them, replace the secrets that they could read, "+
			"and change your site's secret")
}

func mountLines(all api.MountsStatus, clients []string) (lines []Line) {
	told, coming := map[string]bool{}, 0
	for _, l := range all.Layers {
		if l.State == api.MountEarly {
			coming++
		}
		switch {
		case l.Why == "" || told[l.Image]:
			continue
		case l.State == api.MountFailed && l.Containerd:
			lines = append(lines, fail("early", "a layer of "+l.Image+" is not mounted for containerd", l.Why,
				"remove "+cmp.Or(l.Users, "the image and its containers")+", and pull the image again")...)
		case l.State == api.MountFailed:
			lines = append(lines, fail("early", "a layer of "+l.Image+" is not mounted for podman", l.Why,
				"remove the image with sudo podman rmi --force, and pull it again")...)
		case l.State == api.MountWhole:
			lines = append(lines, fail("early", "a layer of "+l.Image+" is complete, but still mounted", l.Why,
				"check that containerd runs and that its disk has space; the service keeps trying")...)
		default:
			lines = append(lines, fail("early", "containers of "+l.Image+" cannot read all their files", l.Why,
				"start a node that has the image; reads then work again")...)
		}
		told[l.Image] = true
	}
	const restart = "sudo systemctl restart dockchain-mounts"
	switch {
	case !all.Service && coming > 0:
		return append(lines, fail("early", "the service dockchain-mounts is not running",
			fmt.Sprintf("containers cannot read %d layers that are not complete", coming), restart)...)
	case !all.Service && len(clients) > 0 && !slices.Contains(clients, "podman"):
		return append(lines, warn("early", "the service dockchain-mounts is not connected to the node", "no image starts early", restart)...)
	case !all.Service:
		return append(lines, warn("early", "the service dockchain-mounts is not running",
			"podman starts no image early, and lacks mounted layers after the next boot", restart)...)
	case len(lines) == 0:
		lines = ok("early", fmt.Sprintf("%s images early; layers mounted: %d, still being fetched: %d",
			whoStarts(clients, all.Snapshotter), len(all.Layers), coming))
		if all.Snapshotter && !all.Site {
			lines[0].Tip = "images of other registries need --early-site; dockchain setup --help explains the risk"
		}
	}
	return lines
}

func whoStarts(clients []string, snapshotter bool) string {
	switch {
	case len(clients) > 1:
		return strings.Join(clients, " and ") + " start"
	case len(clients) == 1:
		return clients[0] + " starts"
	case snapshotter:
		return "containerd starts"
	}
	return "podman starts"
}
