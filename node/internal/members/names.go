package members

import (
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// keeperOf returns the author who holds a member name, and who keeps it if the same name is invited again. It returns
// "" if the name has no author, or that member was removed.
func (s *snapshot) keeperOf(name string) ledger.AuthorID {
	id := s.authors[name]
	for _, key := range s.keysOf[id] {
		if m := s.byKey[key]; m != nil && m.Name == name && !m.Removed {
			return id
		}
	}
	return ""
}

// checkKeepsNames returns an error if a former member may have published images under the invited member's name. The
// newcomer could otherwise change what NAME/REPO:TAG refers to.
func (l *List) checkKeepsNames(invited ledger.Member) error {
	snap, name := l.snapshot.Load(), invited.Name
	if invited.ReadOnly || snap.keeperOf(name) != "" {
		return nil
	}
	holder := snap.authors[name]
	taken := holder != "" && l.mayHaveReleased(holder, 0)
	for _, m := range snap.members {
		for id, size := range m.Logs {
			taken = taken || m.Name == name && l.mayHaveReleased(id, size)
		}
	}
	if taken {
		return fmt.Errorf("%w: images were released as %s/REPO:TAG, and a new %[2]s would change what these names "+
			"mean; invite another name, such as %[2]s2", errdefs.ErrMemberExists, name)
	}
	return nil
}

// mayHaveReleased reports whether author may have published an image. That is so if the author's log has a repository,
// or if this node cannot tell because it has fewer than size entries of that log.
func (l *List) mayHaveReleased(author ledger.AuthorID, size uint64) bool {
	if head, err := l.deps.Ledger.Head(author); err != nil || head.Size < size {
		return true
	}
	repos, err := l.deps.Ledger.Repos(author, "", 1)
	return err != nil || len(repos) > 0
}

// InvitedNames returns the sorted names of a private network's members whose invitations are valid at now, according
// to the stored logs. It omits the network's founder.
func InvitedNames(index subjectIndex, l *ledger.Ledger, founder ledger.AuthorID, now time.Time) ([]string, error) {
	snap, err := readSnapshot(index, newEntryCache(l), l, founder)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, m := range snap.members {
		if !m.Removed && !isExpired(m.Until, now) && !snap.isFounder(m) {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
