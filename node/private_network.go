package node

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
)

// ErrClosedDoor means that a setting is not allowed in a private network, because it would expose images to
// non-members.
var ErrClosedDoor = errors.New("it is off in a private network")

// openPrivate loads the private network's state, if any, and turns off the settings that would expose its images. It
// must run before anything else uses n.cfg.
func (n *Node) openPrivate() (err error) {
	if n.private, err = membership.Read(n.cfg.Home); err != nil || n.private == nil {
		return err
	}
	p, c := n.private, &n.cfg
	if c.Network != "" && c.Network != p.Network && c.Network != p.LocalName {
		return fmt.Errorf("%w: %s belongs to %q, not to %q", datadir.ErrOtherNetwork, c.Home, p.LocalName, c.Network)
	}
	if err := c.checkPrivateOptions(); err != nil {
		return err
	}
	c.Network, c.WorkBits, c.EncryptLAN = p.Network, -1, true
	c.BitTorrent, c.PEX, c.MainlineByHome, c.FindPeers = "", false, false, c.FindPeers && c.FindPeersIfPrivate
	c.Site.NetworkSecret = string(p.SiteSecret())
	c.Bootstrap = slices.Concat(c.Bootstrap, p.At)
	return nil
}

// checkPrivateOptions returns an error that names every enabled option that a private network forbids.
func (c Config) checkPrivateOptions() error {
	var errs []error
	for _, option := range []struct {
		flag  string
		asked bool
	}{
		{"bittorrent", c.BitTorrent != "" && c.BitTorrent != DefaultConfig().BitTorrent},
		{"mainline-dht", c.MainlineDHT}, {"local-discovery", c.LocalDiscovery},
		{"tracker", len(c.Trackers) > 0}, {"web-seed", len(c.WebSeeds) > 0},
	} {
		if option.asked {
			errs = append(errs, fmt.Errorf("%w: --%s: %w, because it is open to BitTorrent clients, which are not members",
				api.ErrBadRequest, option.flag, ErrClosedDoor))
		}
	}
	if c.Guests.Name != "" {
		errs = append(errs, fmt.Errorf("%w: --guests: %w, because guests are not members",
			api.ErrBadRequest, ErrClosedDoor))
	}
	return errors.Join(errs...)
}

// markPrivate marks the database of a private network, so that older versions refuse to open it. It fails if the
// database is marked but the invitation file is missing.
func (n *Node) markPrivate() error {
	if n.private != nil {
		return n.store.MarkPrivate()
	}
	is, err := n.store.IsPrivate()
	if is {
		return membership.LostInvitationError(n.cfg.Home)
	}
	return err
}

// openMembers loads a private network's member list. It must run before peers can connect.
func (n *Node) openMembers() (err error) {
	p := n.private
	if p == nil {
		return nil
	}
	if p.Founder == membership.PlaceholderFounder() {
		p.Founder = n.me.ID
		if err := membership.Write(n.cfg.Home, p.Invitation, p.LocalName); err != nil {
			return err
		}
	}
	cfg := members.ListConfig{
		Invitation:     p.Invitation,
		InvitationFile: filepath.Join(n.cfg.Home, datadir.InvitationFile),
		Me:             n.me.ID,
		LocalName:      p.LocalName,
		Left:           p.HasLeft,
		Online:         n.online,
	}
	deps := members.ListDeps{
		Store: n.store.Storage(), Subjects: n.store, Ledger: n.ledger, Now: n.now, SafeNow: n.safeNow,
	}
	if n.members, err = members.OpenList(cfg, deps, n.log); err != nil {
		return fmt.Errorf("reading the list of members: %w", err)
	}
	n.ledger.ApplyWithdrawals(n.members.WithdrawnReason)
	return nil
}

func (n *Node) warnOfWitnesses() {
	rule, err := n.cfg.witnessRule()
	if err != nil || rule.Policy == nil {
		return
	}
	for _, w := range rule.Policy.Witnesses {
		if strings.HasPrefix(w.URL, "http") {
			n.log.Warn("a witness outside the private network sees your author's id, the sizes of its log, "+
				"and when it grows", "witness", w.Name, "network", n.private.LocalName)
		}
	}
}

// restrictToMembers returns c changed to admit only members, if the network is private.
func (n *Node) restrictToMembers(c p2p.Config) p2p.Config {
	if n.members != nil {
		c.Network, c.Members = n.private.WireName(), n.members
		c.RelayBytes = n.cfg.RelayBudget // only members relay here
	}
	return c
}

// prefix returns a private network's local name, which may prefix its image names. It returns "" for an open network.
func (n *Node) prefix() string {
	if n.private == nil {
		return ""
	}
	return n.private.LocalName
}
