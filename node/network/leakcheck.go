package network

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/leakcheck"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// layerLists locates the files that list the layers seen in private networks. All networks share their directory. The
// lists keep private layers from being published in another network.
func (n *Network) layerLists() leakcheck.Lists {
	if datadir.IsSecondary(n.cfg.Home) {
		return leakcheck.Lists{Dir: filepath.Dir(filepath.Clean(n.cfg.Home)), Own: filepath.Base(n.cfg.Home)}
	}
	return leakcheck.Lists{Dir: filepath.Join(n.cfg.Home, datadir.SecondaryDir), Own: n.PrivateName()}
}

// mountedLayerLists is layerLists, but fails if their disk has gone since the start.
func (n *Network) mountedLayerLists() (leakcheck.Lists, error) {
	lists := n.layerLists()
	return lists, datadir.CheckNetworks(filepath.Dir(lists.Dir))
}

// trackLayers takes over the lists of a restored backup. It then records the layer digests of a private network, so
// that other networks can avoid publishing them.
func (n *Network) trackLayers() error {
	lists := n.layerLists()
	if err := lists.MergeRestored(n.cfg.Home); err != nil || n.private == nil {
		return err
	}
	return leakcheck.Track(lists.Dir, lists.Own, n.Blobs, n.log)
}

// layerListCopies returns the lists for a backup. That of the primary network has all, because the user may restore it
// alone, and because a network that was left has no backup.
func (n *Network) layerListCopies() (map[string][]byte, error) {
	if datadir.IsSecondary(n.cfg.Home) {
		return n.layerLists().Copies(false)
	}
	lists, err := n.mountedLayerLists()
	if err != nil {
		return nil, err
	}
	return lists.Copies(true)
}

// checkPrivateLayers checks that an image about to be published in this network leaks no layers of another private
// network. root is the image's digest. allowed is a comma-separated list of layer digests that may be published
// anyway.
func (n *Network) checkPrivateLayers(ctx context.Context, root digest.Digest, allowed string) error {
	lists, err := n.mountedLayerLists()
	if err != nil {
		return fmt.Errorf("checking for private layers: %w", err)
	}
	c := leakcheck.Checker{Dir: lists.Dir, Target: n.leakcheckNetwork()}
	for _, other := range n.process.OpenNetworks() {
		if other != n {
			c.Others = append(c.Others, other.leakcheckNetwork())
		}
	}
	return c.Check(ctx, root, allowed)
}

func (n *Network) leakcheckNetwork() leakcheck.Network {
	return leakcheck.Network{
		Name:       n.layerLists().Own,
		Private:    n.private != nil,
		Blobs:      n.Blobs,
		Layers:     storedLayers{n.Gates, n.Tars},
		EachImage:  n.eachImage,
		EachPushed: n.eachPushed,
	}
}

// eachPushed calls do with the name and digest of each tag that was pushed to this network's registry.
func (n *Network) eachPushed(ctx context.Context, do func(api.ImageHere)) error {
	repos, err := n.Registry.Repos(ctx)
	if err != nil {
		return err
	}
	for _, r := range repos {
		repo, err := n.Registry.Repo(ctx, r.Name)
		if err != nil && !api.IsNoRelease(err) {
			return err
		}
		for _, t := range repo.Tags {
			do(api.ImageHere{Ref: r.Name + ":" + t.Tag, Digest: t.Digest})
		}
	}
	return nil
}

// storedLayers implements [leakcheck.Layers].
type storedLayers struct {
	*seed.Gates
	*seed.Tars
}

func (n *Network) eachImage(ctx context.Context, do func(api.ImageHere)) error {
	const page = 1000
	for offset := 0; ; offset += page {
		here, err := n.Collector.Images(ctx, api.ImagesRequest{Limit: page, Offset: offset})
		for _, img := range here.Images {
			do(img)
		}
		if err != nil || len(here.Images) < page {
			return err
		}
	}
}
