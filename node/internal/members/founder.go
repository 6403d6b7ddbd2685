package members

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/typed"
)

// InviteRequest asks to let somebody into a private network.
type InviteRequest struct {
	Name     string    `json:"name"`                // what all members call the newcomer
	ReadOnly bool      `json:"read_only,omitempty"` // may fetch and give, and not publish
	Until    time.Time `json:"until,omitzero"`      // when the membership ends; default: never
	// At are up to three addresses by which the newcomer finds the network, as multiaddrs.
	// Default: this node's.
	At []string `json:"at,omitempty"`
	authorlog.Way
}

// Invited is a new member.
type Invited struct {
	authorlog.Appended
	Name string `json:"name"`
	// Invitation is the line for the newcomer. It is a secret, and the node does not keep it.
	Invitation string `json:"invitation"`
	Addresses  int    `json:"addresses"` // how many the invitation has
}

// RemoveRequest asks to put a member out.
type RemoveRequest struct {
	Name string `json:"name"`
	authorlog.Way
}

// NormalizeName writes the name of a member or network as it is written.
func NormalizeName(name string) string { return strings.ToLower(typed.Word(name)) }

func (m *Members) checkMayEdit() error {
	if i := m.Invitation(); m.cfg.Me != i.Founder {
		return fmt.Errorf("%w: the founder of %s is %s", errdefs.ErrNotFounder, i.Network, m.deps.Catalog.NameOf(i.Founder))
	}
	return nil
}

// EnsureFounder writes the first entry of the list, unless it is there.
func (m *Members) EnsureFounder(ctx context.Context) error {
	i := m.Invitation()
	if m.cfg.Me != i.Founder || len(m.list.Load().members) > 0 || m.left.Load() {
		return nil
	}
	_, err := m.sign(ctx, ledger.Member{Name: i.Member, Key: i.publicKey()}, authorlog.Way{}, func() error { return nil })
	return err
}

func (m *Members) sign(ctx context.Context, who ledger.Member, way authorlog.Way, may func() error) (authorlog.Appended, error) {
	st, err := who.Attest(m.cfg.Me)
	if err != nil {
		return authorlog.Appended{}, authorlog.WrapBadEntry(err)
	}
	return m.deps.Signer.AppendStatement(ctx, st, way, func() (uint64, bool, error) { return 0, false, may() })
}

// Invite lists a new key.
func (m *Members) Invite(ctx context.Context, req InviteRequest) (Invited, error) {
	if err := m.checkMayEdit(); err != nil {
		return Invited{}, err
	}
	i, err := m.Invitation().withNewKey(NormalizeName(req.Name), req.Until)
	if err != nil {
		return Invited{}, err
	}
	if isExpired(i.Until, m.cfg.Now()) {
		return Invited{}, fmt.Errorf("%w: the invitation would be expired already", errdefs.ErrBadRequest)
	}
	if i.At, err = m.addressesFor(req.At); err != nil {
		return Invited{}, err
	}
	if err := m.EnsureFounder(ctx); err != nil {
		return Invited{}, err
	}
	said, err := m.sign(ctx, ledger.Member{Name: i.Member, Key: i.publicKey(), ReadOnly: req.ReadOnly, Until: i.Until}, req.Way, func() error {
		if has := m.list.Load().current(i.Member); has != nil && has.Until.IsZero() {
			return fmt.Errorf("%w: %s is a member of %s already", errdefs.ErrMemberExists, i.Member, i.Network)
		}
		return nil
	})
	if err != nil {
		return Invited{}, err
	}
	return Invited{Appended: said, Name: i.Member, Invitation: i.Encode(), Addresses: len(i.At)}, nil
}

func (m *Members) addressesFor(asked []string) ([]string, error) {
	if len(asked) == 0 {
		own := m.addresses()
		return own[:min(len(own), MaxAddresses)], nil
	}
	if len(asked) > MaxAddresses {
		return nil, fmt.Errorf("%w: an invitation has at most %d addresses", errdefs.ErrBadRequest, MaxAddresses)
	}
	for _, addr := range asked {
		if p2p.CheckBootstrap(addr) != nil || strings.ContainsAny(addr, "&>|\\ \t\r\n") {
			return nil, fmt.Errorf("%w: %q is not HOST:PORT or a multiaddr", errdefs.ErrBadRequest, addr)
		}
	}
	return asked, nil
}

// Remove puts out all keys that have a name. Their logs stay as long as they are here now.
func (m *Members) Remove(ctx context.Context, req RemoveRequest) (said authorlog.Appended, err error) {
	if err := m.checkMayEdit(); err != nil {
		return said, err
	}
	name, l := NormalizeName(req.Name), m.list.Load()
	all := slices.DeleteFunc(slices.Clone(l.members), func(who *member) bool { return who.Name != name || who.Removed })
	switch {
	case len(all) == 0:
		return said, fmt.Errorf("%w: %s has no member %s", errdefs.ErrNoMember, m.cfg.Called, name)
	case all[0] == l.members[0]:
		return said, fmt.Errorf("%w: %s founded %s and cannot be removed", errdefs.ErrBadRequest, name, m.cfg.Called)
	case req.Propose: // a proposal is one entry: the newest key goes first
		all = all[len(all)-1:]
	}
	for _, who := range all {
		out := ledger.Member{Name: name, Key: who.Key, Removed: true, Logs: map[ledger.AuthorID]uint64{}}
		for _, a := range who.authors[:min(len(who.authors), ledger.MaxRemovedLogs)] {
			if head, err := m.cfg.Ledger.Head(a.id); err == nil {
				out.Logs[a.id] = head.Size
			}
		}
		if said, err = m.sign(ctx, out, req.Way, func() error { return nil }); err != nil {
			return said, err
		}
	}
	return said, nil
}
