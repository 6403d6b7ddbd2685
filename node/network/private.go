package network

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
)

// openPrivate loads the private network's state, if any, and turns off the settings that would expose its images. It
// must run before anything else uses n.cfg.
func (n *Network) openPrivate() (err error) {
	if n.private, err = membership.Read(n.cfg.Home); err != nil || n.private == nil {
		return err
	}
	p, c := n.private, &n.cfg
	if c.Network != "" && c.Network != p.Network && c.Network != p.LocalName {
		return fmt.Errorf("%w: %s belongs to %q, not to %q", datadir.ErrOtherNetwork, c.Home, p.LocalName, c.Network)
	}
	if err := c.CheckPrivateOptions(); err != nil {
		return err
	}
	c.Network, c.WorkBits, c.EncryptLAN = p.Network, -1, true
	c.BitTorrent, c.PEX, c.MainlineByHome, c.FindPeers = "", false, false, c.FindPeers && c.FindPeersIfPrivate
	c.Site.NetworkSecret = string(p.SiteSecret())
	c.Bootstrap = slices.Concat(c.Bootstrap, p.At)
	return nil
}

// markPrivate marks the database of a private network, so that programs without private networks refuse to open it.
// It fails if the database is marked but the invitation file is missing.
func (n *Network) markPrivate() error {
	if n.private != nil {
		return n.Store.MarkPrivate()
	}
	is, err := n.Store.IsPrivate()
	if is {
		return membership.LostInvitationError(n.cfg.Home)
	}
	return err
}

// openMembers loads a private network's member list. It must run before peers can connect.
func (n *Network) openMembers() (err error) {
	p := n.private
	if p == nil {
		return nil
	}
	if p.Founder == membership.PlaceholderFounder() {
		p.Founder = n.Me.ID
		if err := membership.Write(n.cfg.Home, p.Invitation, p.LocalName); err != nil {
			return err
		}
	}
	cfg := members.ListConfig{
		Invitation:     p.Invitation,
		InvitationFile: filepath.Join(n.cfg.Home, datadir.InvitationFile),
		Me:             n.Me.ID,
		LocalName:      p.LocalName,
		Left:           p.HasLeft,
		Online:         n.online,
	}
	deps := members.ListDeps{
		Store: n.Store.Storage(), Subjects: n.Store, Ledger: n.Ledger, Now: n.now, SafeNow: n.SafeNow,
	}
	if n.MemberList, err = members.OpenList(cfg, deps, n.log); err != nil {
		return fmt.Errorf("reading the list of members: %w", err)
	}
	n.Ledger.ApplyWithdrawals(n.MemberList.WithdrawnReason)
	return nil
}

func (n *Network) warnOfWitnesses(rule policy.Rule) {
	if rule.Policy == nil {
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
func (n *Network) restrictToMembers(c p2p.Config) p2p.Config {
	if n.MemberList != nil {
		c.Network, c.Members = n.private.WireName(), n.MemberList
		c.RelayBytes = n.cfg.RelayBudget // only members relay here
	}
	return c
}

// PrivateName returns a private network's local name, which may prefix its image names. It returns "" for an open network.
func (n *Network) PrivateName() string {
	if n.private == nil {
		return ""
	}
	return n.private.LocalName
}

// nameInCommands returns the value of --network that selects n, or "" if the node has no other network.
func (n *Network) nameInCommands() string {
	if n.opts.RegistryPrefix != "" {
		return n.opts.RegistryPrefix
	}
	if all, _ := membership.NetworksIn(n.cfg.Home); len(all) > 1 { // commands report the error
		return all[0].Name
	}
	return ""
}

// State returns n's membership state, peer count and addresses in its network.
func (n *Network) State() api.Network {
	s := api.Network{Name: n.cfg.Network, State: members.StateOpen}
	if n.MemberList != nil {
		s = n.Members.Network()
	}
	s.Network, s.First, s.Location = n.cfg.Network, n.opts.RegistryPrefix == "", n.cfg.Home
	if n.online {
		s.Peers, s.Listens = n.Host.Stats().Members, n.Host.Addrs()
	}
	return s
}

// rejoinTimeout is how long rejoin tries to connect to the members named in an invitation.
const rejoinTimeout = 5 * time.Second

// Rejoin switches n to another invitation to the same network, or rejoins the network after leaving it.
func (n *Network) Rejoin(ctx context.Context, i members.Invitation) error {
	if err := membership.Write(n.cfg.Home, i, n.PrivateName()); err != nil {
		return err
	}
	if err := n.MemberList.Renew(i); err != nil || !n.online {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()
	for _, addr := range i.At {
		if n.Host.Connect(ctx, addr) == nil { // after a failure, the host retries in the background
			break
		}
	}
	return nil
}

// RemoveImages removes all images of the primary network, whose data directory cannot be deleted while it is open.
func (n *Network) RemoveImages(ctx context.Context) error {
	var digests []string
	err := n.eachImage(ctx, func(img api.ImageHere) { digests = append(digests, img.Digest) })
	for _, d := range digests {
		_, failed := n.Collector.Remove(ctx, api.RemoveRequest{Image: d, Yes: true})
		if !api.IsNotFound(failed) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// Leave ends the node's membership in this private network. Its data stays.
func (n *Network) Leave() error {
	if err := membership.MarkLeft(n.cfg.Home); err != nil {
		return err
	}
	n.MemberList.Leave()
	return nil
}

// LocalName returns the name of the network on this machine.
func (n *Network) LocalName() string { return cmp.Or(n.PrivateName(), n.cfg.Network) }
