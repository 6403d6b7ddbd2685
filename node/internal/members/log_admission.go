package members

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// maxOffered bounds the logs whose memberships are remembered before the logs are here.
const maxOffered = 4096

// CheckAppend implements logs.MemberList. The log of a member whose time has run out is still taken in: newcomers need it, and
// that member cannot bring more of it.
func (m *Members) CheckAppend(author ledger.AuthorID, from uint64, leaves [][]byte) error {
	i, l := m.Invitation(), m.list.Load()
	if author == m.cfg.Me || m.IsMember(author) {
		return nil
	}
	why := "it belongs to no member of " + i.Network
	for _, key := range slices.Concat(l.keysOf[author], m.recordOffered(author, from, leaves)) {
		switch listed := l.byKey[key]; {
		case listed == nil:
		case listed.ReadOnly:
			why = listed.Name + " may only read"
		case !listed.Removed || from+uint64(len(leaves)) <= listed.Logs[author]:
			return nil
		default:
			why = listed.Name + " was removed from " + i.Network
		}
	}
	return fmt.Errorf("%w: the log of %s is not taken in: %s", errdefs.ErrNotMember, author, why)
}

// recordOffered finds the memberships of a log that comes in parts. Their signatures need nothing else of the log.
func (m *Members) recordOffered(author ledger.AuthorID, from uint64, leaves [][]byte) []keyID {
	var found []keyID
	for n, leaf := range leaves {
		e, err := ledger.DecodeEntry(author, from+uint64(n), leaf) //nolint:gosec // an index
		if err != nil {
			break
		}
		if said, ok := ledger.MembershipIn(e); ok && said.Founder == m.Invitation().Founder && m.list.Load().member(said.Key) != nil {
			found = append(found, keyID(said.Key))
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(found) > 0 {
		if len(m.offered) >= maxOffered {
			clear(m.offered)
		}
		found = append(found, m.offered[author]...)
		slices.Sort(found)
		m.offered[author] = slices.Compact(found)
	}
	return m.offered[author]
}

// Membership implements logs.MemberList.
func (m *Members) Membership(ctx context.Context) (ledger.Statement, error) {
	i, me := m.Invitation(), m.cfg.Me
	if me == i.Founder && !m.left.Load() {
		return nil, nil
	}
	m.AwaitListed(ctx)
	l := m.list.Load()
	own := l.member(i.publicKey())
	if _, why := m.state(); own == nil || isPermanent(why) {
		return nil, fmt.Errorf("%w: %s", errdefs.ErrNotMember, why)
	}
	if own.ReadOnly {
		return nil, fmt.Errorf("%w: %s may only read in %s", errdefs.ErrReadOnlyMember, own.Name, i.Network)
	}
	if slices.Contains(l.keysOf[me], keyID(i.publicKey())) {
		return nil, nil
	}
	return ledger.NewMembership(i.Founder, me, i.key, m.cfg.Now()).Attest(me)
}
