package mirror

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// AskMembers sends req to all other members, and calls accept with each response. It returns the members that it missed.
func (s *Site) AskMembers(
	ctx context.Context, op string, req []byte, accept func(from Member, response []byte) error,
) (missed []Member, err error) {
	if !s.HasSecret() {
		return nil, errNoSite
	}
	ctx, cancel := context.WithTimeout(ctx, viewTimeout)
	defer cancel()
	all := s.members.expected(time.Now().Add(-absentMemberTTL))
	responses := askEach(all, func(p peer.ID) ([]byte, error) { return s.QueryMember(ctx, p, op, req) })
	for _, p := range all {
		m := Member{Peer: p.String(), Name: s.members.nameOf(p)}
		if b, ok := responses[p]; !ok || accept(m, b) != nil {
			missed = append(missed, m)
		}
	}
	return missed, nil
}
