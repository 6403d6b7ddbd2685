package node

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
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/serve/registry"
	"github.com/dockchains/dockchain/node/services"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// ExportCIKey returns a value for [Config.CIKey] that signs as the author of the data directory home, with the keeper
// that has just confirmed the log.
func ExportCIKey(home string, confirmed api.Synced) (string, error) {
	k, err := authorkeys.In(home).CIKey()
	if err != nil {
		return "", err
	}
	if err := keeperstate.In(home).UnmarkSoleSigner(); err != nil {
		return "", err
	}
	k.Keeper, k.LogSize = confirmed.Keeper, confirmed.Size
	private, err := readPrivate(home)
	if err != nil {
		return "", err
	}
	if private != nil {
		k.Network, k.Invitation = private.localName, private.Encode()
	} else {
		k.Network, err = datadir.Network(home, "")
	}
	return k.Encode(), err
}

// AcceptsCIKey reports whether c.Home is new, or belongs to an earlier job of the author of c.CIKey.
func (c Config) AcceptsCIKey() bool {
	k, err := keeper.ParseCIKey(c.CIKey)
	return err == nil && c.authorDir().Accepts(k)
}

// UsesCIKey reports whether c.Home belongs to a node that signs with a key for CI, and so has no keys of its own.
func (c Config) UsesCIKey() bool { return c.authorDir().UsesCIKey() }

// applyCIKey takes the network and the keeper from Config.CIKey, if that is set.
func (n *Node) applyCIKey() error {
	c := &n.cfg
	if c.CIKey == "" {
		return nil
	}
	k, err := keeper.ParseCIKey(c.CIKey)
	if err != nil {
		return err
	}
	if !c.authorDir().Accepts(k) {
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
	if p, _ := readPrivate(c.Home); p != nil && p.left && p.IsSameKey(invitation) { // the key replaces a damaged file
		return nil
	}
	return writePrivate(c.Home, invitation, k.Network)
}

func (n *Node) keeperConfig() signing.KeeperConfig {
	cfg := signing.KeeperConfig{
		Address: keeper.SettingFor(n.cfg.Keeper, cmp.Or(n.prefix(), n.cfg.Network), n.primary == nil),
		IsJob:   n.ciKey != nil,
		State:   n.keeperState(),

		PublishOnly: n.cfg.PublishOnly,
	}
	if n.ciKey != nil {
		cfg.Address, cfg.MinSize = cmp.Or(cfg.Address, n.ciKey.Keeper), n.ciKey.LogSize
	}
	return cfg
}

// dhtMode keeps a node that ends with one publish from storing records. Its keeper would send it one for each blob.
func (n *Node) dhtMode() p2p.Mode {
	if n.cfg.PublishOnly != nil {
		return p2p.ModeClient
	}
	return p2p.ModeAuto
}

func (n *Node) keeperState() keeperstate.Dir { return keeperstate.In(n.cfg.Home) }

// keeperStatus returns nil unless the node is a keeper.
func (n *Node) keeperStatus(ctx context.Context) (*api.KeeperStatus, error) {
	if !n.keeperState().IsKeeper() {
		return nil, nil
	}
	s := api.KeeperStatus{Presumed: n.keeperState().IsPresumed()}
	for _, author := range n.services.Keeper.Unconfirmed() {
		if author != n.me.ID {
			s.Unconfirmed = append(s.Unconfirmed, n.services.Catalog.NameOf(author))
		}
	}
	kept, err := n.services.Pinner.Kept(ctx)
	for _, k := range kept {
		s.Images += k.Images
		s.Missing += len(k.Missing)
	}
	return &s, err
}

// keptReleases returns nothing unless the node is a keeper.
func (n *Node) keptReleases(ctx context.Context) ([]string, error) {
	if !n.keeperState().IsKeeper() {
		return nil, nil
	}
	return n.services.Pinner.KeptReleases(ctx)
}

// unpublishedPushes returns nothing unless the node is a job's. Any other node keeps its pushes.
func (n *Node) unpublishedPushes(ctx context.Context) ([]string, error) {
	if n.ciKey == nil {
		return nil, nil
	}
	released, err := n.services.Publisher.Contents(ctx)
	if err != nil {
		return nil, err
	}
	return n.registry.Unpublished(ctx, released)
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
type keeperAPI struct {
	services *services.Services
	registry *registry.Registry
}

func (k keeperAPI) AppendProposal(ctx context.Context, proposal string, way api.Way) (api.Said, error) {
	return k.services.AppendProposal(ctx, proposal, way)
}

func (k keeperAPI) AttachProof(
	ctx context.Context, name string, subject image.Descriptor, proof []byte, way api.Way,
) (digest.Digest, error) {
	d, err := k.registry.StoreAttachment(ctx, name, subject, api.ProofType, proof)
	if err != nil {
		return "", err
	}
	return d, k.services.Publisher.PublishReferrers(ctx, name, subject.Digest, way)
}
