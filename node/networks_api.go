package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// networksAPI implements [api.Networks] for the primary and secondary networks.
type networksAPI struct{ *secondaries }

// NetworksIn lists the networks of a data directory, primary first. It opens no database, so only Name, Network,
// Private, First and Location are set.
func NetworksIn(home string) ([]api.Network, error) {
	names, err := secondaryNames(home)
	if err != nil {
		return nil, err
	}
	b, err := os.ReadFile(filepath.Join(home, "network"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	open := strings.TrimSpace(string(b))
	all := []api.Network{{Name: open, Network: open, First: true, Location: home}}
	for _, name := range names {
		all = append(all, api.Network{Name: name, Network: name, Private: true, Location: FurtherHome(home, name)})
	}
	for i, n := range all {
		if p, _ := readPrivate(n.Location); p != nil { // opening the network reports any error
			all[i].Name, all[i].Network, all[i].Private = p.localName, p.Network, true
		}
	}
	return all, nil
}

// networkStatus returns n's membership state, peer count and addresses in its network.
func (n *Node) networkStatus() api.Network {
	s := api.Network{Name: n.cfg.Network, State: members.StateOpen}
	if n.members != nil {
		s = n.services.Members.Network()
	}
	s.Network, s.First, s.Location = n.cfg.Network, n.primary == nil, n.cfg.Home
	if n.host != nil {
		s.Peers, s.Listens = n.host.Stats().Members, n.host.Addrs()
	}
	return s
}

// Networks implements api.Networks.
func (all networksAPI) Networks(context.Context) ([]api.Network, error) {
	list := []api.Network{all.primary.networkStatus()}
	names, err := secondaryNames(all.primary.cfg.Home) // reread: a network may have been restored since startup
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if n, err := all.node(name); err != nil {
			list = append(list, all.brokenNetwork(name, err))
		} else {
			list = append(list, n.networkStatus())
		}
	}
	return list, nil
}

// private returns the node of the named network, or an error if the network is not private.
func (all networksAPI) private(name string) (*Node, error) {
	n, err := all.node(api.NormalizeNetworkName(name))
	if err == nil && n.members == nil {
		err = fmt.Errorf("%w: %s is an open network, which has no members", api.ErrBadRequest, n.cfg.Network)
	}
	return n, err
}

// Members implements api.Networks.
func (all networksAPI) Members(_ context.Context, network string) ([]api.NetworkMember, error) {
	n, err := all.private(network)
	if err != nil {
		return nil, err
	}
	return n.services.Members.Members(), nil
}

// Invite implements api.Networks.
func (all networksAPI) Invite(ctx context.Context, network string, req api.InviteRequest) (api.Invited, error) {
	n, err := all.private(network)
	if err != nil {
		return api.Invited{}, err
	}
	return n.services.Members.Invite(ctx, req)
}

// MissingImages implements httpapi.Networks.
func (all networksAPI) MissingImages(ctx context.Context, network, member string) ([]api.MissingImage, error) {
	n, err := all.private(network)
	if err != nil {
		return nil, err
	}
	return n.services.Members.MissingImages(ctx, member)
}

// RemoveMember implements api.Networks.
func (all networksAPI) RemoveMember(
	ctx context.Context, network string, req api.RemoveMemberRequest,
) (api.Said, error) {
	n, err := all.private(network)
	if err != nil {
		return api.Said{}, err
	}
	return n.services.Members.Remove(ctx, req)
}

// AddNetwork implements api.Networks.
func (all networksAPI) AddNetwork(ctx context.Context, req api.NetworkRequest) (api.Joined, error) {
	i, localName, err := invitationOf(req)
	if err != nil {
		return api.Joined{}, err
	}
	all.changeMu.Lock()
	defer all.changeMu.Unlock()
	known, met, err := all.checkJoin(ctx, i, localName)
	if err != nil {
		return api.Joined{}, err
	}
	out := api.Joined{Met: met, Existed: known != nil}
	if known != nil {
		err = known.rejoin(ctx, i)
	} else {
		known, err = all.add(ctx, i, localName)
	}
	if err != nil {
		return api.Joined{}, err
	}
	if out.Met && all.isServing() {
		known.members.AwaitListed(ctx)
	}
	out.Network = known.networkStatus()
	return out, nil
}

// checkJoin returns an error if the node cannot use the invitation i. known is the node of i's network, if it has one
// already, and met reports whether a member has answered. The caller holds changeMu.
func (all networksAPI) checkJoin(
	ctx context.Context, i members.Invitation, localName string,
) (known *Node, met bool, err error) {
	if known = all.findByInvitation(i); known == nil {
		err = all.checkName(ctx, localName)
	}
	if err == nil && i.Founder != placeholderFounder() {
		met, err = members.ProbeInvitation(ctx, all.primary.cfg.newProbeHost, i, nil, all.primary.safeNow())
	}
	if err != nil || known == nil {
		return nil, met, err
	}
	was := known.members.Invitation()
	if known.me.ID == was.Founder && !was.IsSameKey(i) && known.networkStatus().State != members.StateLeft {
		return nil, met, fmt.Errorf("%w: this node founded %s; the invitation is for the node of %s",
			api.ErrBadRequest, known.prefix(), i.Member)
	}
	return known, met, nil
}

// invitationOf parses req.Invitation, or creates the founder's invitation to a new network if it is empty. It also
// returns the network's local name.
func invitationOf(req api.NetworkRequest) (i members.Invitation, localName string, err error) {
	localName = api.NormalizeNetworkName(req.Name)
	if req.Invitation == "" {
		i, err = members.NewNetwork(localName, cmp.Or(api.NormalizeNetworkName(req.Member), "founder"))
		i.Founder = placeholderFounder()
		return i, localName, err
	}
	if i, err = members.Parse(req.Invitation); err != nil {
		return i, "", err
	}
	localName = cmp.Or(localName, i.Network)
	return i, localName, api.CheckNetworkName(localName)
}

// findByInvitation returns the node of the invitation's network, or nil. The caller holds changeMu.
func (all networksAPI) findByInvitation(i members.Invitation) *Node {
	nodes := []*Node{all.primary}
	for _, name := range all.names() {
		if n, err := all.nodeLocked(name); err == nil {
			nodes = append(nodes, n)
		}
	}
	for _, n := range nodes {
		if n.members != nil && n.members.Invitation().IsSameNetwork(i) {
			return n
		}
	}
	return nil
}

// checkName returns an error if a network, an author or a repository already uses name, or if the node has reached its
// limit of networks.
func (all networksAPI) checkName(ctx context.Context, name string) error {
	first := all.primary
	owner, err := first.services.Catalog.OwnerOf(name)
	switch {
	case err != nil:
		return err
	case name == first.networkStatus().Name || all.find(name) != nil:
		return fmt.Errorf("%w: this node takes part in another network called %s", api.ErrNetworkTaken, name)
	case owner != authorlog.OwnerNone:
		return fmt.Errorf("%w: %s is the name of an author", api.ErrNetworkTaken, name)
	case len(all.names()) >= maxSecondaries:
		return fmt.Errorf("%w: a node takes part in at most %d networks", api.ErrBadRequest, maxSecondaries+1)
	}
	return first.registry.MayNameNetwork(ctx, name)
}

func (all networksAPI) add(ctx context.Context, i members.Invitation, localName string) (_ *Node, err error) {
	if err := all.primary.store.UnmarkPureCache(); err != nil {
		return nil, err
	}
	home := FurtherHome(all.primary.cfg.Home, localName)
	if !filesys.IsEmpty(home) { // leftovers of an interrupted add or removal
		if err := filesys.RemoveTree(home); err != nil {
			return nil, err
		}
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, all.closeNetwork(localName), datadir.Remove(home))
			all.forget(localName)
		}
	}()
	if err := writePrivate(home, i, localName); err != nil {
		return nil, err
	}
	if i.Founder == placeholderFounder() {
		cfg := Config{Home: home, Version: all.primary.cfg.Version, Now: all.primary.cfg.Now}
		if _, err := initPrivateDir(ctx, cfg, all.primary.log); err != nil {
			return nil, err
		}
	}
	return all.open(localName)
}

// initPrivateDir opens and closes the data directory of a private network, to create its author and, for the founder,
// the member list.
func initPrivateDir(ctx context.Context, cfg Config, log *slog.Logger) (_ api.Network, err error) {
	n, err := OpenOffline(cfg, log)
	if err != nil {
		return api.Network{}, err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	err = n.services.Members.EnsureFounder(ctx)
	return n.networkStatus(), err
}

// rejoinTimeout is how long rejoin tries to connect to the members named in an invitation.
const rejoinTimeout = 5 * time.Second

// rejoin switches n to another invitation to the same network, or rejoins the network after leaving it.
func (n *Node) rejoin(ctx context.Context, i members.Invitation) error {
	if err := writePrivate(n.cfg.Home, i, n.prefix()); err != nil {
		return err
	}
	if err := n.members.Renew(i); err != nil || n.host == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()
	for _, addr := range i.At {
		if n.host.Connect(ctx, addr) == nil { // after a failure, the host retries in the background
			break
		}
	}
	return nil
}

// Leave implements api.Networks.
func (all networksAPI) Leave(ctx context.Context, req api.LeaveRequest) (api.Left, error) {
	name := api.NormalizeNetworkName(req.Name)
	n, err := all.private(name)
	isBroken := err != nil && all.find(name) != nil
	if err != nil && (!isBroken || !req.Remove || !req.Force) {
		return api.Left{}, err
	}
	all.changeMu.Lock()
	defer all.changeMu.Unlock()
	if !isBroken && !req.Force && n.networkStatus().May == "invite" {
		return api.Left{}, fmt.Errorf("%w: this node founded %s, and without it nobody can be invited or removed; "+
			"back it up, and add --force", api.ErrBadRequest, name)
	}
	home := FurtherHome(all.primary.cfg.Home, name)
	if !isBroken {
		home = n.cfg.Home
	}
	if err := all.primary.rememberLeaving(name, home); err != nil {
		return api.Left{}, err
	}
	if !isBroken {
		if err := durable.Write(filepath.Join(n.cfg.Home, leftFile), nil, 0o600); err != nil {
			return api.Left{}, err
		}
		n.members.Leave()
		if err := errors.Join(all.primary.forgetSignsOf(n.cfg.Network), all.primary.forgetSignsOf(name)); err != nil {
			return api.Left{}, err
		}
	}
	out := api.Left{Name: name, Removed: req.Remove}
	switch {
	case !req.Remove:
		return out, nil
	case n == all.primary:
		return out, n.removeImages(ctx)
	default:
		if err := errors.Join(all.closeNetwork(name), os.Remove(filepath.Join(home, invitationFile))); err != nil {
			return out, err
		}
		all.forget(name)
		return out, datadir.Remove(home)
	}
}

// removeImages removes all images of the primary network, whose data directory cannot be deleted while it is open.
func (n *Node) removeImages(ctx context.Context) error {
	var digests []string
	err := n.eachImage(ctx, func(img api.ImageHere) { digests = append(digests, img.Digest) })
	for _, d := range digests {
		_, failed := n.services.Collector.Remove(ctx, api.RemoveRequest{Image: d, Yes: true})
		if !api.IsNotFound(failed) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

func (n *Node) eachImage(ctx context.Context, do func(api.ImageHere)) error {
	const page = 1000
	for offset := 0; ; offset += page {
		here, err := n.services.Collector.Images(ctx, api.ImagesRequest{Limit: page, Offset: offset})
		for _, img := range here.Images {
			do(img)
		}
		if err != nil || len(here.Images) < page {
			return err
		}
	}
}
