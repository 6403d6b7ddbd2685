package node

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/p2p"
)

// These files hold the state of a private network in its data directory.
const (
	invitationFile  = "invitation"
	networkNameFile = "called"
	leftFile        = "left"
)

const invitationFix = "put the file " + invitationFile + " back from a backup, or save this member's invitation in it"

// ErrClosedDoor means that a setting is not allowed in a private network, because it would expose images to
// non-members.
var ErrClosedDoor = errors.New("it is off in a private network")

// privateState is this node's saved membership of a private network.
type privateState struct {
	members.Invitation
	localName string
	left      bool
}

// readPrivate reads the membership files in home. It returns nil if the network is not private.
func readPrivate(home string) (*privateState, error) {
	path := filepath.Join(home, invitationFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	i, err := members.Parse(string(b))
	if err != nil {
		return nil, &damage.Error{Path: path, Cause: err, Fix: invitationFix}
	}
	localName, _ := os.ReadFile(filepath.Join(home, networkNameFile)) // the name defaults to i.Network
	_, absent := os.Stat(filepath.Join(home, leftFile))
	p := &privateState{i, cmp.Or(strings.TrimSpace(string(localName)), i.Network), absent == nil}
	if isSecondary(home) {
		p.localName = filepath.Base(home)
	}
	return p, nil
}

// writePrivate saves a private network's invitation and local name in home, and removes the "left" marker.
func writePrivate(home string, i members.Invitation, localName string) error {
	if err := datadir.Create(home); err != nil {
		return fmt.Errorf("making the data directory: %w", err)
	}
	if err := durable.Write(filepath.Join(home, networkNameFile), []byte(localName+"\n"), 0o600); err != nil {
		return err
	}
	if err := durable.Write(filepath.Join(home, invitationFile), []byte(i.Encode()+"\n"), 0o600); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(home, leftFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// placeholderFounder returns a dummy author ID for the invitation to a newly created private network. It is used until
// the network's data directory has an author, who is the real founder.
func placeholderFounder() ledger.AuthorID {
	return ledger.AuthorIDOf([]byte("the author of this data directory"))
}

// openPrivate loads the private network's state, if any, and turns off the settings that would expose its images. It
// must run before anything else uses n.cfg.
func (n *Node) openPrivate() (err error) {
	if n.private, err = readPrivate(n.cfg.Home); err != nil || n.private == nil {
		return err
	}
	p, c := n.private, &n.cfg
	if c.Network != "" && c.Network != p.Network && c.Network != p.localName {
		return fmt.Errorf("%w: %s belongs to %q, not to %q", datadir.ErrOtherNetwork, c.Home, p.localName, c.Network)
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
		return &damage.Error{
			Path:  n.cfg.Home,
			Cause: fmt.Errorf("%w: it belongs to a private network, and its file %s is gone", api.ErrBadInvitation, invitationFile),
			Fix:   invitationFix,
		}
	}
	return err
}

// openMembers loads a private network's member list. It must run before peers can connect.
func (n *Node) openMembers() (err error) {
	p := n.private
	if p == nil {
		return nil
	}
	if p.Founder == placeholderFounder() {
		p.Founder = n.me.ID
		if err := writePrivate(n.cfg.Home, p.Invitation, p.localName); err != nil {
			return err
		}
	}
	cfg := members.ListConfig{
		Invitation:     p.Invitation,
		InvitationFile: filepath.Join(n.cfg.Home, invitationFile),
		Me:             n.me.ID,
		LocalName:      p.localName,
		Left:           p.left,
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
				"and when it grows", "witness", w.Name, "network", n.private.localName)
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
	return n.private.localName
}
