package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
)

// BeginPrivate founds or joins a private network as the primary network of a new data directory. It uses only Home,
// Version, Bootstrap and Now of cfg. If the invitation is rejected, it writes nothing.
func BeginPrivate(
	ctx context.Context, cfg Config, req api.NetworkRequest, log *slog.Logger,
) (out api.Joined, err error) {
	if out.Met, err = initPrimary(ctx, cfg, req); err != nil {
		return out, err
	}
	out.Network, err = initPrivateDir(ctx, Config{Home: cfg.Home, Version: cfg.Version, Now: cfg.Now}, log)
	return out, err
}

func initPrimary(ctx context.Context, cfg Config, req api.NetworkRequest) (met bool, err error) {
	if !datadir.IsNew(cfg.Home) {
		return false, fmt.Errorf("%w: %s", datadir.ErrHasData, cfg.Home)
	}
	i, localName, err := membership.InvitationOf(req)
	if err != nil {
		return false, err
	}
	now := time.Now
	if cfg.Now != nil {
		now = cfg.Now
	}
	if i.Founder != membership.PlaceholderFounder() {
		if met, err = members.ProbeInvitation(ctx, probeHosts(cfg.Sockets), i, cfg.Bootstrap, now()); err != nil {
			return met, err
		}
	}
	return met, membership.Write(cfg.Home, i, localName)
}

// applyInvitation reads cfg.Invitation. In a new data directory, it sets up the invitation's network as the primary
// one. Otherwise it returns the invitation, to be passed to joinInvited.
func applyInvitation(ctx context.Context, cfg Config, log *slog.Logger) (string, error) {
	if cfg.Invitation == "" {
		return "", nil
	}
	text, err := membership.ReadInvitation(cfg.Invitation)
	if err != nil {
		return "", err
	}
	i, err := members.Parse(text)
	if err != nil || !datadir.IsNew(cfg.Home) || (cfg.Network != "" && cfg.Network != i.Network) {
		return text, err
	}
	if err := cfg.CheckPrivateOptions(); err != nil {
		return "", err
	}
	met, err := initPrimary(ctx, cfg, api.NetworkRequest{Invitation: text})
	if err == nil && !met {
		log.Warn("no member has answered yet; the node keeps trying", "network", i.Network)
	}
	return "", err
}

// joinInvited joins the network of the invitation in text, unless canSkipInvitation reports true.
func (n *Node) joinInvited(ctx context.Context, text string) error {
	if text == "" {
		return nil
	}
	if skip, err := n.canSkipInvitation(text); skip || err != nil {
		return err
	}
	_, err := networksAPI{n}.AddNetwork(ctx, api.NetworkRequest{Invitation: text})
	return err
}

// canSkipInvitation reports whether the node has already used the invitation in text, even if it has since left the
// network. It also reports true if the invitation has expired, and the node is a member by another one.
func (n *Node) canSkipInvitation(text string) (bool, error) {
	i, err := members.Parse(text)
	if err != nil {
		return false, err
	}
	isLeft, err := membership.HasLeft(n.cfg.Home, i)
	if err != nil {
		return false, err
	}
	all := networksAPI{n}
	all.networks.changeMu.Lock()
	defer all.networks.changeMu.Unlock()
	known := all.findByInvitation(i)
	if known == nil && isLeft {
		n.log.Warn("you have left the invitation's network; dockchain network join rejoins it", "network", i.Network)
	}
	if known == nil || isLeft {
		return isLeft, nil
	}
	state := known.State().State
	isMember := state == members.StateMember || state == members.StateWaiting
	return known.MemberList.Invitation().IsSameKey(i) || (isMember && i.IsExpired(n.primary.SafeNow())), nil
}

// InvitedBy returns the names of the people who have a valid invitation to the private network of the data directory
// home. It returns none unless author founded that network. Do not call it while a node is using home.
func InvitedBy(home, author string, log *slog.Logger) (_ []string, err error) {
	p, err := membership.Read(home)
	if err != nil || p == nil || string(p.Founder) != author {
		return nil, err
	}
	db, err := store.OpenSmall(Config{Home: home}.DBDir(), log)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return members.InvitedNames(db, ledger.New(db.Ledgers(), p.Network), p.Founder, time.Now())
}

// probeHosts returns the constructor of the host that tries an invitation. It has a temporary peer ID, and does not
// listen.
func probeHosts(stack sockets.Stack) members.NewProbeHost {
	return func(probe *members.Probe, bootstrap []string) (members.ProbeHost, error) {
		key, _, err := crypto.GenerateEd25519Key(rand.Reader)
		if err != nil {
			return nil, err
		}
		return p2p.New(p2p.Config{
			Sockets:   stack,
			Network:   probe.WireName(),
			Members:   probe,
			Key:       key,
			Listen:    []string{},
			Bootstrap: bootstrap,
			DHT:       p2p.ModeClient,
		}, slog.New(slog.DiscardHandler))
	}
}
