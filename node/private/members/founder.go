package members

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/p2p/peeraddr"
)

func (s *Service) checkMayEdit() error {
	if i := s.list.Invitation(); s.list.cfg.Me != i.Founder {
		return fmt.Errorf("%w: the founder of %s is %s", api.ErrNotFounder, i.Network, s.deps.NameOf(i.Founder))
	}
	return nil
}

// EnsureFounder lists the founder as the first member, if this is the founder's node and the list is empty.
func (s *Service) EnsureFounder(ctx context.Context) error {
	i := s.list.Invitation()
	if s.list.cfg.Me != i.Founder || len(s.list.snapshot.Load().members) > 0 || s.list.left.Load() {
		return nil
	}
	founder := ledger.Member{Name: i.Member, Key: i.publicKey()}
	_, err := s.sign(ctx, founder, api.Way{}, func() error { return nil })
	return err
}

func (s *Service) sign(
	ctx context.Context, who ledger.Member, way api.Way, check func() error,
) (api.Said, error) {
	st, err := who.Attest(s.list.cfg.Me)
	if err != nil {
		return api.Said{}, signing.WrapBadEntry(err)
	}
	return s.deps.Signer.AppendStatement(ctx, st, way, func() (uint64, bool, error) { return 0, false, check() })
}

// Invite generates a key for a new member, adds it to the network's member list, and returns the invitation that
// contains it.
func (s *Service) Invite(ctx context.Context, req api.InviteRequest) (api.Invited, error) {
	if err := s.checkMayEdit(); err != nil {
		return api.Invited{}, err
	}
	i, err := s.list.Invitation().withNewKey(api.NormalizeNetworkName(req.Name), req.Until)
	if err != nil {
		return api.Invited{}, err
	}
	if isExpired(i.Until, s.list.deps.SafeNow()) {
		return api.Invited{}, fmt.Errorf("%w: the invitation would be expired already", api.ErrBadRequest)
	}
	if i.At, err = s.addressesFor(req.At); err != nil {
		return api.Invited{}, err
	}
	if err := s.EnsureFounder(ctx); err != nil {
		return api.Invited{}, err
	}
	invited := ledger.Member{Name: i.Member, Key: i.publicKey(), ReadOnly: req.ReadOnly, Until: i.Until}
	listed := invited
	if listed.Name, err = s.list.nameToList(invited); err != nil {
		return api.Invited{}, err
	}
	appended, err := s.sign(ctx, listed, req.Way, func() error {
		name, err := s.list.nameToList(invited)
		if err == nil && name != listed.Name {
			return fmt.Errorf("the list of members changed meanwhile; invite %s again", i.Member)
		}
		return err
	})
	if err != nil {
		return api.Invited{}, err
	}
	out := api.Invited{Said: appended, Name: i.Member, Invitation: i.Encode(), Addresses: len(i.At)}
	switch snap := s.list.snapshot.Load(); {
	case listed.Name != invited.Name:
		out.NameKeptBy = string(snap.authors[i.Member])
	case !req.ReadOnly:
		out.NameKeptBy = string(snap.keeperOf(i.Member))
	}
	return out, nil
}

func (s *Service) addressesFor(asked []string) ([]string, error) {
	if len(asked) == 0 {
		own := s.deps.Addresses()
		return own[:min(len(own), MaxAddresses)], nil
	}
	if len(asked) > MaxAddresses {
		return nil, fmt.Errorf("%w: an invitation has at most %d addresses", api.ErrBadRequest, MaxAddresses)
	}
	for _, addr := range asked {
		if peeraddr.Check(addr) != nil || strings.ContainsAny(addr, "&>|\\ \t\r\n") {
			return nil, fmt.Errorf("%w: %q is not HOST:PORT or a multiaddr", api.ErrBadRequest, addr)
		}
	}
	return asked, nil
}

// Remove removes the named member from the network by revoking all of the member's keys. The member's log entries that
// this node already has stay valid; later ones are rejected.
func (s *Service) Remove(ctx context.Context, req api.RemoveMemberRequest) (appended api.Said, err error) {
	if err := s.checkMayEdit(); err != nil {
		return appended, err
	}
	name := api.NormalizeNetworkName(req.Name)
	all, err := s.removableKeys(name)
	if err != nil {
		return appended, err
	}
	if req.Propose { // a proposal is one entry: the newest key goes first
		all = all[len(all)-1:]
	}
	for _, who := range all {
		out := ledger.Member{Name: who.listedName(), Key: who.Key, Removed: true, Logs: map[ledger.AuthorID]uint64{}}
		for _, a := range who.authors[:min(len(who.authors), ledger.MaxRemovedLogs)] {
			if head, err := s.list.deps.Ledger.Head(a.id); err == nil {
				out.Logs[a.id] = head.Size
			}
		}
		if appended, err = s.sign(ctx, out, req.Way, func() error { return nil }); err != nil {
			return appended, err
		}
	}
	return appended, nil
}

// removableKeys returns the member keys to revoke when the member called name is removed. It returns an error if there
// are none.
func (s *Service) removableKeys(name string) ([]*member, error) {
	snap, network := s.list.snapshot.Load(), s.list.cfg.LocalName
	all := slices.DeleteFunc(slices.Clone(snap.members), func(m *member) bool { return m.Name != name || m.Removed })
	switch {
	case len(all) == 0:
		return nil, fmt.Errorf("%w: %s has no member %s", api.ErrNoMember, network, name)
	case snap.isFounder(all[0]):
		return nil, fmt.Errorf("%w: %s founded %s and cannot be removed", api.ErrBadRequest, name, network)
	}
	return all, nil
}
