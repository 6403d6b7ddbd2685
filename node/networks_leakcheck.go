package node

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
func (n *Node) layerList() (dir, name string) {
	if datadir.IsSecondary(n.cfg.Home) {
		return filepath.Split(filepath.Clean(n.cfg.Home))
	}
	return filepath.Join(n.cfg.Home, datadir.SecondaryDir), n.prefix()
}

// trackLayers records the layer digests of a private network, so that other networks can avoid publishing them.
func (n *Node) trackLayers() error {
	if n.private == nil {
		return nil
	}
	dir, name := n.layerList()
	return leakcheck.Track(dir, name, n.blobs, n.log)
}

// checkPrivateLayers checks that an image about to be published in this network leaks no layers of another private
// network. root is the image's digest. allowed is a comma-separated list of layer digests that may be published
// anyway.
func (n *Node) checkPrivateLayers(ctx context.Context, root digest.Digest, allowed string) error {
	dir, _ := n.layerList()
	c := leakcheck.Checker{Dir: dir, Target: n.leakcheckNetwork()}
	for _, other := range n.first().secondaries.opened() {
		if other != n {
			c.Others = append(c.Others, other.leakcheckNetwork())
		}
	}
	return c.Check(ctx, root, allowed)
}

func (n *Node) leakcheckNetwork() leakcheck.Network {
	_, name := n.layerList()
	return leakcheck.Network{
		Name:       name,
		Private:    n.private != nil,
		Blobs:      n.blobs,
		Layers:     storedLayers{n.services.Gates, n.services.Tars},
		EachImage:  n.eachImage,
		EachPushed: n.eachPushed,
	}
}

// eachPushed calls do with the name and digest of each tag that was pushed to this network's registry.
func (n *Node) eachPushed(ctx context.Context, do func(api.ImageHere)) error {
	repos, err := n.registry.Repos(ctx)
	if err != nil {
		return err
	}
	for _, r := range repos {
		repo, err := n.registry.Repo(ctx, r.Name)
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
