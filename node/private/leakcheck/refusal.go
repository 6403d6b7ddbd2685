package leakcheck

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
)

// maxImageNames limits how many private images an error message names for a layer that may not be published. A base
// layer may be in thousands.
const maxImageNames = 10

// refusal returns an ErrFromPrivate error that names each leaked layer and the private images that contain it.
func (c Checker) refusal(ctx context.Context, leaks []leak) error {
	images, err := c.privateImages(ctx)
	if err != nil {
		return err
	}
	var layers []string
	for _, l := range leaks {
		layers = append(layers, fmt.Sprintf("layer %d, %s, is known here only from %s (%s)", l.number, l.Digest,
			strings.Join(l.networks, " and "), describeImages(slices.Concat(images[l.Digest], images[l.DiffID]))))
	}
	return fmt.Errorf("%w: %s", api.ErrFromPrivate, strings.Join(layers, "; "))
}

// privateImages maps the digests and diff IDs of layers to the images that have them in other private networks.
func (c Checker) privateImages(ctx context.Context) (map[digest.Digest][]string, error) {
	images := map[digest.Digest][]string{}
	for _, n := range c.Others {
		if !n.Private {
			continue
		}
		add := func(img api.ImageHere) {
			for _, l := range members.LayersOf(digest.Digest(img.Digest), n.Blobs.Path) {
				for _, name := range append([]string{img.Ref}, img.Names...) {
					images[l.Digest] = append(images[l.Digest], n.Name+"/"+name)
					images[l.DiffID] = append(images[l.DiffID], n.Name+"/"+name)
				}
			}
		}
		for _, each := range []ImageWalker{n.EachImage, n.EachPushed} {
			if err := each(ctx, add); err != nil {
				return nil, fmt.Errorf("listing the images of %s: %w", n.Name, err)
			}
		}
	}
	return images, nil
}

func describeImages(names []string) string {
	slices.Sort(names)
	switch names = slices.Compact(names); {
	case len(names) == 0:
		return "its image is no longer on this node"
	case len(names) > maxImageNames:
		return fmt.Sprintf("in %s and %d more", strings.Join(names[:maxImageNames], ", "), len(names)-maxImageNames)
	}
	return "in " + strings.Join(names, ", ")
}
