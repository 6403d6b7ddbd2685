package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/private/multinet"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// networksAPI implements [api.Networks] for the primary and secondary networks.
type networksAPI struct{ *Node }

// maxSecondaries is the maximum number of secondary networks.
const maxSecondaries = 32

// Networks implements api.Networks.
func (all networksAPI) Networks(context.Context) ([]api.Network, error) {
	list := []api.Network{all.primary.State()}
	names, err := datadir.SecondaryNames(all.cfg.Home) // reread: a network may have been restored since startup
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		n, err := all.network(name)
		list = append(list, all.networks.describe(name, n, err).State())
	}
	return list, nil
}

// private returns the named network, or an error if the network is not private.
func (all networksAPI) private(name string) (*network.Network, error) {
	n, err := all.network(api.NormalizeNetworkName(name))
	if err == nil && n.MemberList == nil {
		err = fmt.Errorf("%w: %s is an open network, which has no members", api.ErrBadRequest, n.Name())
	}
	return n, err
}

// Members implements api.Networks.
func (all networksAPI) Members(_ context.Context, name string) ([]api.NetworkMember, error) {
	n, err := all.private(name)
	if err != nil {
		return nil, err
	}
	return n.Members.Members(), nil
}

// Invite implements api.Networks.
func (all networksAPI) Invite(ctx context.Context, name string, req api.InviteRequest) (api.Invited, error) {
	n, err := all.private(name)
	if err != nil {
		return api.Invited{}, err
	}
	return n.Members.Invite(ctx, req)
}

// MissingImages implements httpapi.Networks.
func (all networksAPI) MissingImages(ctx context.Context, name, member string) ([]api.MissingImage, error) {
	n, err := all.private(name)
	if err != nil {
		return nil, err
	}
	return n.Members.MissingImages(ctx, member)
}

// RemoveMember implements api.Networks.
func (all networksAPI) RemoveMember(
	ctx context.Context, name string, req api.RemoveMemberRequest,
) (api.Said, error) {
	n, err := all.private(name)
	if err != nil {
		return api.Said{}, err
	}
	return n.Members.Remove(ctx, req)
}

// AddNetwork implements api.Networks.
func (all networksAPI) AddNetwork(ctx context.Context, req api.NetworkRequest) (api.Joined, error) {
	i, localName, err := membership.InvitationOf(req)
	if err != nil {
		return api.Joined{}, err
	}
	all.networks.changeMu.Lock()
	defer all.networks.changeMu.Unlock()
	known, met, err := all.checkJoin(ctx, i, localName)
	if err != nil {
		return api.Joined{}, err
	}
	out := api.Joined{Met: met, Existed: known != nil}
	if known != nil {
		err = known.Rejoin(ctx, i)
	} else {
		known, err = all.add(ctx, i, localName)
	}
	if err != nil {
		return api.Joined{}, err
	}
	if out.Met && all.networks.isRunning() {
		known.MemberList.AwaitListed(ctx)
	}
	out.Network = known.State()
	return out, nil
}

// checkJoin returns an error if the node cannot use the invitation i. known is i's network, if the node has it
// already, and met reports whether a member has answered. The caller holds changeMu.
func (all networksAPI) checkJoin(
	ctx context.Context, i members.Invitation, localName string,
) (known *network.Network, met bool, err error) {
	if known = all.findByInvitation(i); known == nil {
		err = all.checkName(ctx, localName)
	}
	if err == nil && i.Founder != membership.PlaceholderFounder() {
		met, err = members.ProbeInvitation(ctx, probeHosts(all.cfg.Sockets), i, nil, all.primary.SafeNow())
	}
	if err != nil || known == nil {
		return nil, met, err
	}
	was := known.MemberList.Invitation()
	if known.Me.ID == was.Founder && !was.IsSameKey(i) && known.State().State != members.StateLeft {
		return nil, met, fmt.Errorf("%w: this node founded %s; the invitation is for the node of %s",
			api.ErrBadRequest, known.PrivateName(), i.Member)
	}
	return known, met, nil
}

// findByInvitation returns the invitation's network, or nil. The caller holds changeMu.
func (all networksAPI) findByInvitation(i members.Invitation) *network.Network {
	candidates := []*network.Network{all.primary}
	for _, name := range all.networks.names() {
		if s, err := all.networks.getLocked(name); err == nil {
			candidates = append(candidates, s.network)
		}
	}
	for _, n := range candidates {
		if n.MemberList != nil && n.MemberList.Invitation().IsSameNetwork(i) {
			return n
		}
	}
	return nil
}

// checkName returns an error if a network, an author or a repository already uses name, or if the node has reached its
// limit of networks.
func (all networksAPI) checkName(ctx context.Context, name string) error {
	first := all.primary
	owner, err := first.Catalog.OwnerOf(name)
	switch {
	case err != nil:
		return err
	case name == first.State().Name || all.networks.has(name):
		return fmt.Errorf("%w: this node takes part in another network called %s", api.ErrNetworkTaken, name)
	case owner != authorlog.OwnerNone:
		return fmt.Errorf("%w: %s is the name of an author", api.ErrNetworkTaken, name)
	case len(all.networks.names()) >= maxSecondaries:
		return fmt.Errorf("%w: a node takes part in at most %d networks", api.ErrBadRequest, maxSecondaries+1)
	}
	return first.Registry.MayNameNetwork(ctx, name)
}

func (all networksAPI) add(ctx context.Context, i members.Invitation, localName string) (_ *network.Network, err error) {
	if err := all.primary.Store.UnmarkPureCache(); err != nil {
		return nil, err
	}
	home := datadir.SecondaryHome(all.cfg.Home, localName)
	if !filesys.IsEmpty(home) { // leftovers of an interrupted add or removal
		if err := filesys.RemoveTree(home); err != nil {
			return nil, err
		}
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, all.networks.closeNetwork(localName), datadir.Remove(home))
			all.networks.forget(localName)
		}
	}()
	if err := membership.Write(home, i, localName); err != nil {
		return nil, err
	}
	if i.Founder == membership.PlaceholderFounder() {
		cfg := Config{Home: home, Version: all.cfg.Version, Now: all.cfg.Now}
		if _, err := initPrivateDir(ctx, cfg, all.log); err != nil {
			return nil, err
		}
	}
	s, err := all.networks.open(localName)
	return s.network, err
}

// initPrivateDir opens and closes the data directory of a private network, to create its author and, for the founder,
// the member list.
func initPrivateDir(ctx context.Context, cfg Config, log *slog.Logger) (_ api.Network, err error) {
	n, err := OpenOffline(cfg, log)
	if err != nil {
		return api.Network{}, err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	err = n.primary.Members.EnsureFounder(ctx)
	return n.primary.State(), err
}

// Leave implements api.Networks.
func (all networksAPI) Leave(ctx context.Context, req api.LeaveRequest) (api.Left, error) {
	name := api.NormalizeNetworkName(req.Name)
	n, err := all.private(name)
	isBroken := err != nil && all.networks.has(name)
	if err != nil && (!isBroken || !req.Remove || !req.Force) {
		return api.Left{}, err
	}
	all.networks.changeMu.Lock()
	defer all.networks.changeMu.Unlock()
	if !isBroken && !req.Force && n.State().May == "invite" {
		return api.Left{}, fmt.Errorf("%w: this node founded %s, and without it nobody can be invited or removed; "+
			"back it up, and add --force", api.ErrBadRequest, name)
	}
	home := datadir.SecondaryHome(all.cfg.Home, name)
	if !isBroken {
		home = n.Home()
	}
	if err := membership.RememberLeaving(all.cfg.Home, name, home, all.invitation); err != nil {
		return api.Left{}, err
	}
	if !isBroken {
		if err := n.Leave(); err != nil {
			return api.Left{}, err
		}
		if err := errors.Join(all.primary.ForgetSignsOf(n.Name()), all.primary.ForgetSignsOf(name)); err != nil {
			return api.Left{}, err
		}
	}
	out := api.Left{Name: name, Removed: req.Remove}
	switch {
	case !req.Remove:
		return out, nil
	case n == all.primary:
		return out, n.RemoveImages(ctx)
	default:
		if err := datadir.ReleaseNetwork(all.cfg.Home, name); err != nil {
			return out, err
		}
		invitation := filepath.Join(home, datadir.InvitationFile)
		if err := errors.Join(all.networks.closeNetwork(name), os.Remove(invitation)); err != nil {
			return out, err
		}
		all.networks.forget(name)
		return out, datadir.Remove(home)
	}
}

// Locate implements [api.Locator].
func (all networksAPI) Locate(ctx context.Context, req api.LocateRequest) (api.Location, error) {
	networks, err := all.allNetworks(all.networks.get)
	if err != nil {
		return api.Location{}, err
	}
	return multinet.Locate(ctx, networks, req)
}
