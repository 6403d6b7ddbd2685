package doctor

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
)

// checkMounts checks the service that mounts layers for podman's lazy pulls, if it is set up or has mounts.
func checkMounts(ctx context.Context, p *Patient) (lines []Line) {
	node, is := p.Node.(interface {
		Mounts(context.Context) (api.MountsStatus, error)
	})
	if !is || !p.Running {
		return nil
	}
	all, err := node.Mounts(ctx)
	if err != nil || !p.StartsEarly && !all.Service && len(all.Layers) == 0 {
		return nil // node errors are reported by another check
	}
	told, coming := map[string]bool{}, 0
	for _, l := range all.Layers {
		if l.State == api.MountEarly {
			coming++
		}
		switch {
		case l.Why == "" || told[l.Image]:
			continue
		case l.State == api.MountFailed:
			lines = append(lines, fail("early", "a layer of "+l.Image+" is not mounted for podman", l.Why,
				"remove the image with sudo podman rmi --force, and pull it again")...)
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
	case !all.Service:
		return append(lines, warn("early", "the service dockchain-mounts is not running",
			"podman starts no image early, and lacks mounted layers after the next boot", restart)...)
	case len(lines) == 0:
		return ok("early", fmt.Sprintf("podman starts images early; layers mounted: %d, still being fetched: %d", len(all.Layers), coming))
	}
	return lines
}
