package members

import (
	"context"
	"crypto/ed25519"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

const (
	pollInterval = 5 * time.Second // how often connected members are recorded; shorter connections may be missed
	saveInterval = 5 * time.Minute // how often last-seen times are saved; a crash loses newer ones
)

// A Host reports the member key of each connected peer.
type Host interface {
	MemberKeys() map[peer.ID]ed25519.PublicKey
}

// A signer appends to this node's log. [signing.Signer] implements it.
type signer interface {
	AppendStatement(
		ctx context.Context, st ledger.Statement, opts api.Way, exists func() (uint64, bool, error),
	) (api.Said, error)
}

// ServiceDeps are the services that a [Service] uses.
type ServiceDeps struct {
	Host   Host // reports connected peers' member keys
	Signer signer
	// NameOf returns the user's name for an author.
	NameOf func(ledger.AuthorID) string
	// Addresses returns this node's addresses, which an invitation names by default.
	Addresses func() []string
	// HasImage reports whether all of an image is on this node.
	HasImage func(infohash string) bool
}

// A Service invites and removes the members of a private network, and reports their status.
type Service struct {
	list *List
	deps ServiceDeps
}

// NewService returns a Service for the members in list. It shares the list's ledger, clock and logger.
func NewService(list *List, deps ServiceDeps) *Service {
	return &Service{list: list, deps: deps}
}

// Network returns this node's status in the network.
func (s *Service) Network() api.Network {
	i, snap := s.list.Invitation(), s.list.snapshot.Load()
	n := api.Network{
		Name:    s.list.cfg.LocalName,
		Private: true,
		Member:  i.Member,
		Until:   i.Until,
		Founder: string(i.Founder),
	}
	n.State, n.Reason = s.list.state(s.deps.Host)
	if own := snap.member(i.publicKey()); own != nil {
		n.May, n.Until = snap.permissionOf(own), own.Until
	}
	in := map[string]bool{}
	for _, who := range snap.members {
		if s.list.stateOf(who) == StateMember {
			in[who.Name] = true
		}
	}
	n.Members = len(in)
	return n
}

// Members returns everyone who was ever invited, in the order of their invitations.
func (s *Service) Members() []api.NetworkMember {
	online := s.pollConnected()
	snap, own := s.list.snapshot.Load(), s.list.Invitation().publicKey()
	all := make([]api.NetworkMember, len(snap.members))
	for i, m := range snap.members {
		seen := s.list.seen.get(m.Key)
		all[i] = api.NetworkMember{
			Name:    m.Name,
			May:     snap.permissionOf(m),
			State:   s.list.stateOf(m),
			Until:   m.Until,
			Entry:   m.entry,
			Me:      m.Key.Equal(own),
			Authors: []string{},
			Nodes:   append([]string{}, seen.Nodes...),
			Online:  online[keyID(m.Key)],
			Seen:    seen.Seen,
		}
		for _, a := range m.authors {
			if name, ok := snap.names[a.id]; ok {
				all[i].Authors = append(all[i].Authors, name)
			}
		}
	}
	return all
}

// Run records which nodes of each member connect, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	poll, save := time.NewTicker(pollInterval), time.NewTicker(saveInterval)
	defer poll.Stop()
	defer save.Stop()
	for {
		select {
		case <-poll.C:
			s.pollConnected()
		case <-save.C:
			s.saveSeen()
		case <-ctx.Done():
			s.pollConnected()
			s.saveSeen()
			return
		}
	}
}

// pollConnected records which members' nodes are connected now, and returns the number of those nodes by member key.
func (s *Service) pollConnected() map[keyID]int {
	online := map[keyID]int{}
	for p, key := range s.deps.Host.MemberKeys() {
		online[keyID(key)]++
		s.list.seen.addNode(key, p.String())
	}
	return online
}

func (s *Service) saveSeen() {
	if err := s.list.seen.save(); err != nil {
		s.list.log.Debug("cannot save when members were seen", "err", err)
	}
}
