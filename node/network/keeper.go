package network

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// applyCIKey takes the network and the keeper from Config.CIKey, if that is set.
func (n *Network) applyCIKey() error {
	c := &n.cfg
	if c.CIKey == "" {
		return nil
	}
	k, err := keeper.ParseCIKey(c.CIKey)
	if err != nil {
		return err
	}
	if !c.AuthorDir().Accepts(k) {
		return fmt.Errorf("%w: %s has an author of its own; a key for CI needs another data directory", api.ErrBadRequest, c.Home)
	}
	n.ciKey, c.Network, c.Bootstrap = &k, k.Network, slices.Concat(c.Bootstrap, []string{k.Keeper})
	if k.Invitation == "" {
		return nil
	}
	invitation, err := members.Parse(k.Invitation)
	if err != nil {
		return err
	}
	if p, _ := membership.Read(c.Home); p != nil && p.HasLeft && p.IsSameKey(invitation) { // the key replaces a damaged file
		return nil
	}
	return membership.Write(c.Home, invitation, k.Network)
}

func (n *Network) keeperConfig() signing.KeeperConfig {
	cfg := signing.KeeperConfig{
		Address: keeper.SettingFor(n.cfg.Keeper, n.LocalName(), true), // see config.Config.ForSecondary
		IsJob:   n.ciKey != nil,
		State:   n.keeperState(),

		PublishOnly: n.cfg.PublishOnly,
	}
	if n.configuredRegistry() != "" {
		cfg.Address = "" // commands upload there
	}
	if n.ciKey != nil {
		cfg.Address, cfg.MinSize = cmp.Or(cfg.Address, n.ciKey.Keeper), n.ciKey.LogSize
	}
	return cfg
}

// dhtMode keeps a node that ends with one publish from storing records. Its keeper would send it one for each blob.
func (n *Network) dhtMode() p2p.Mode {
	if n.cfg.PublishOnly != nil {
		return p2p.ModeClient
	}
	return p2p.ModeAuto
}

func (n *Network) keeperState() keeperstate.Dir { return keeperstate.In(n.cfg.Home) }

// keeperStatus returns nil unless the node is a keeper.
func (n *Network) keeperStatus(ctx context.Context) (*api.KeeperStatus, error) {
	if !n.keeperState().IsKeeper() {
		return nil, nil
	}
	s := api.KeeperStatus{Presumed: n.keeperState().IsPresumed()}
	for _, author := range n.Keeper.Unconfirmed() {
		if author != n.Me.ID {
			s.Unconfirmed = append(s.Unconfirmed, n.Catalog.NameOf(author))
		}
	}
	kept, err := n.Pinner.Kept(ctx)
	for _, k := range kept {
		s.Images += k.Images
		s.Missing += len(k.Missing)
	}
	return &s, err
}

// keptReleases returns nothing unless the node is a keeper.
func (n *Network) keptReleases(ctx context.Context) ([]string, error) {
	if !n.keeperState().IsKeeper() {
		return nil, nil
	}
	return n.Pinner.KeptReleases(ctx)
}

// unpublishedPushes returns nothing unless the node is a job's. Any other node keeps its pushes.
func (n *Network) unpublishedPushes(ctx context.Context) ([]string, error) {
	if n.ciKey == nil {
		return nil, nil
	}
	released, err := n.Publisher.Contents(ctx)
	if err != nil {
		return nil, err
	}
	return n.Registry.Unpublished(ctx, released)
}

// keeperNetwork implements keeper.Network.
type keeperNetwork struct {
	*p2p.Host
	keeper.Limiter
}

func (k keeperNetwork) OpenStream(ctx context.Context, p peer.ID) (net.Conn, error) {
	c, err := k.DialStream(ctx, p)
	if err == nil {
		_, _ = io.WriteString(c, swarmdefs.SideStreamMagic) // the next write fails too
	}
	return c, err
}

// keeperAPI serves [httpapi.Mux.ViaKeeper].
type keeperAPI struct{ *Network }

func (k keeperAPI) AttachProof(
	ctx context.Context, name string, subject image.Descriptor, proof []byte, way api.Way,
) (digest.Digest, error) {
	d, err := k.Registry.StoreAttachment(ctx, name, subject, api.ProofType, proof)
	if err != nil {
		return "", err
	}
	return d, k.Publisher.PublishReferrers(ctx, name, subject.Digest, way)
}

// migrateKeeperState marks a data directory that was a keeper's before keepers had a marker.
func (n *Network) migrateKeeperState() error {
	if err := n.keeperState().Migrate(n.Pinner.FollowsPattern()); err != nil {
		n.log.Warn("cannot record whether this node is a keeper", "err", err)
	}
	return nil
}
