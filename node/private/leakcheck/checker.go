package leakcheck

import (
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// Layers describes the stored layers of a network.
type Layers interface {
	// IsPublic reports whether every node of the network can get the layer, judging by its origins.
	IsPublic(ctx context.Context, layer digest.Digest) bool
	// HasDiffID reports whether the layer unpacks to a tar with the digest diffID.
	HasDiffID(ctx context.Context, layer, diffID digest.Digest) bool
}

// An ImageWalker iterates over a set of images, calling a function for each.
type ImageWalker func(context.Context, func(api.ImageHere)) error

// A Network is one of the node's networks.
type Network struct {
	Name       string // the private network's name; "" for an open network
	Private    bool
	Blobs      *blobs.Store
	Layers     Layers
	EachImage  ImageWalker // iterates over the network's releases and other registries' images
	EachPushed ImageWalker
}

// A Checker checks images before they are published or shared in a network.
type Checker struct {
	// Dir contains the layer lists of all private networks, also of those that the node has left.
	Dir string
	// Target is the network in which the image would be published. Others are the node's remaining networks.
	Target Network
	Others []Network
}

// A leak is a layer of a private network that publishing an image would expose.
type leak struct {
	members.Layer
	number   int // the layer's position in the image, from 1
	networks []string
}

// Check returns [api.ErrFromPrivate] if the image has layers known only from other private networks. The error
// names each one. allowed is a comma-separated list of the layer digests that may be published anyway.
func (c Checker) Check(ctx context.Context, root digest.Digest, allowed string) error {
	leaks, err := c.privateLayers(root)
	if err != nil {
		return err
	}
	if leaks, err = withoutAllowed(leaks, allowed); len(leaks) == 0 {
		return err
	}
	available, err := c.availableLayers(ctx, leaks)
	if err != nil {
		return err
	}
	leaks = slices.DeleteFunc(leaks, func(l leak) bool { return available[l.Digest] || available[l.DiffID] })
	if len(leaks) == 0 {
		return nil
	}
	return c.refusal(ctx, leaks)
}

// privateLayers returns the layers of the image root that are recorded for a private network other than c.Target.
func (c Checker) privateLayers(root digest.Digest) (leaks []leak, _ error) {
	lists, err := listFiles(c.Dir)
	if err != nil || len(lists) == 0 {
		return nil, err
	}
	for i, l := range members.LayersOf(root, c.Target.Blobs.Path) {
		leaks = append(leaks, leak{Layer: l, number: i + 1})
	}
	for _, list := range lists {
		if list.network == c.Target.Name {
			continue
		}
		file, err := members.OpenLayerFile(list.path)
		if err != nil {
			return nil, err
		}
		for i, l := range leaks {
			if file.Has(l.Layer) && !slices.Contains(l.networks, list.network) {
				leaks[i].networks = append(l.networks, list.network)
			}
		}
	}
	return slices.DeleteFunc(leaks, func(l leak) bool { return len(l.networks) == 0 }), nil
}

// availableLayers returns those digests and diff IDs of leaks that members of the network c.Target can already
// download: from releases in that network or an open one, or from public registries.
func (c Checker) availableLayers(ctx context.Context, leaks []leak) (map[digest.Digest]bool, error) {
	wanted, available := map[digest.Digest]bool{}, map[digest.Digest]bool{}
	for _, l := range leaks {
		wanted[l.Digest], wanted[l.DiffID] = true, true
	}
	open := slices.DeleteFunc(slices.Clone(c.Others), func(n Network) bool { return n.Private })
	for _, n := range append(open, c.Target) {
		// Manifests and configs only say where to look: they may list any digest.
		listed := map[members.Layer]bool{}
		err := n.EachImage(ctx, func(img api.ImageHere) {
			for _, l := range members.LayersOf(digest.Digest(img.Digest), n.Blobs.Path) {
				if wanted[l.Digest] || wanted[l.DiffID] {
					listed[l] = true
				}
			}
		})
		if err != nil {
			return nil, err
		}
		for l := range listed {
			if !n.Layers.IsPublic(ctx, l.Digest) {
				continue
			}
			available[l.Digest] = true
			needsDiffID := slices.ContainsFunc(leaks, func(x leak) bool {
				return !available[x.Digest] && !available[x.DiffID] && (x.DiffID == l.DiffID || x.Digest == l.DiffID)
			})
			if needsDiffID && n.Layers.HasDiffID(ctx, l.Digest, l.DiffID) {
				available[l.DiffID] = true
			}
		}
	}
	return available, nil
}
