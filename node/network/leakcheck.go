package network

import (
	"context"
	"path/filepath"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/leakcheck"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// layerList locates the file that lists the layer digests seen in this network. It returns the directory, which all
// networks share, and the name of this network's list. The lists keep private layers from being published in another
// network.
func (n *Network) layerList() (dir, name string) {
	if datadir.IsSecondary(n.cfg.Home) {
		return filepath.Split(filepath.Clean(n.cfg.Home))
	}
	return filepath.Join(n.cfg.Home, datadir.SecondaryDir), n.PrivateName()
}

// trackLayers records the layer digests of a private network, so that other networks can avoid publishing them.
func (n *Network) trackLayers() error {
	if n.private == nil {
		return nil
	}
	dir, name := n.layerList()
	return leakcheck.Track(dir, name, n.Blobs, n.log)
}

// checkPrivateLayers checks that an image about to be published in this network leaks no layers of another private
// network. root is the image's digest. allowed is a comma-separated list of layer digests that may be published
// anyway.
func (n *Network) checkPrivateLayers(ctx context.Context, root digest.Digest, allowed string) error {
	dir, _ := n.layerList()
	c := leakcheck.Checker{Dir: dir, Target: n.leakcheckNetwork()}
	for _, other := range n.process.OpenNetworks() {
		if other != n {
			c.Others = append(c.Others, other.leakcheckNetwork())
		}
	}
	return c.Check(ctx, root, allowed)
}

func (n *Network) leakcheckNetwork() leakcheck.Network {
	_, name := n.layerList()
	return leakcheck.Network{
		Name:       name,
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
