package members

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// maxOffered limits for how many partly downloaded logs the node caches the author's proof of belonging to the private
// network.
const maxOffered = 4096

// CheckAppend returns an error unless the member list allows storing leaves, the encoded entries of author's log that
// start at index from. An expired member's log is still accepted: new members need to download it, and its author can
// no longer connect to add entries.
func (l *List) CheckAppend(author ledger.AuthorID, from uint64, leaves [][]byte) error {
	i, snap := l.Invitation(), l.snapshot.Load()
	if author == l.cfg.Me || l.IsMember(author) {
		return nil
	}
	why := "it belongs to no member of " + i.Network
	for _, key := range slices.Concat(snap.keysOf[author], l.recordOffered(author, from, leaves)) {
		switch listed := snap.byKey[key]; {
		case listed == nil:
		case listed.ReadOnly:
			why = listed.Name + " may only read"
		case !listed.Removed || from+uint64(len(leaves)) <= listed.Logs[author]:
			return nil
		default:
			why = listed.Name + " was removed from " + i.Network
		}
	}
	return fmt.Errorf("%w: the log of %s is rejected: %s", api.ErrNotMember, author, why)
}

// recordOffered caches the member keys that author proves to hold in leaves, the encoded log entries that start at
// index from. It returns all such keys found so far while downloading that log. The proofs can be verified without the
// rest of the log.
func (l *List) recordOffered(author ledger.AuthorID, from uint64, leaves [][]byte) []keyID {
	var found []keyID
	for n, leaf := range leaves {
		e, err := ledger.DecodeEntry(author, from+uint64(n), leaf) //nolint:gosec // an index
		if err != nil {
			break
		}
		claim, ok := ledger.MembershipIn(e)
		if ok && claim.Founder == l.Invitation().Founder && l.snapshot.Load().member(claim.Key) != nil {
			found = append(found, keyID(claim.Key))
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	keys, _ := l.offered.Get(author)
	if len(found) > 0 {
		found = append(found, keys...)
		slices.Sort(found)
		keys = slices.Compact(found)
		l.offered.Set(author, keys)
	}
	return keys
}

// Membership returns the proof of membership in the private network that this node's author must add to their log
// before any other entry, or nil if none is needed. It returns an error if other members would reject that log.
func (l *List) Membership(ctx context.Context, host Host) (ledger.Statement, error) {
	i, me := l.Invitation(), l.cfg.Me
	if me == i.Founder && !l.left.Load() {
		return nil, nil
	}
	l.AwaitListed(ctx)
	snap := l.snapshot.Load()
	own := snap.member(i.publicKey())
	if _, why := l.state(host); own == nil || isPermanent(why) {
		return nil, fmt.Errorf("%w: %s", api.ErrNotMember, why)
	}
	if own.ReadOnly {
		return nil, fmt.Errorf("%w: %s may only read in %s", api.ErrReadOnlyMember, own.Name, i.Network)
	}
	if slices.Contains(snap.keysOf[me], keyID(i.publicKey())) {
		return nil, nil
	}
	return ledger.NewMembership(i.Founder, me, i.key, l.deps.Now()).Attest(me)
}
