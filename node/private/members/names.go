package members

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// keeperOf returns the author who holds a member name, and who keeps it if the same name is invited again. It returns
// "" if the name has no author, or the member who brought that author was removed.
func (s *snapshot) keeperOf(name string) ledger.AuthorID {
	id := s.authors[name]
	for _, key := range s.keysOf[id] {
		if m := s.byKey[key]; m != nil && m.Name == name && !m.Removed && !m.returning {
			return id
		}
	}
	return ""
}

// returningName returns the name under which the founder's log lists key, a new key for the removed member called
// name. A name belongs to the newest member listed under it, so listing name itself would let another author take over
// the member's images. The suffix is a hash, so that no name that a person chose is mistaken for one of these.
func returningName(name string, key ed25519.PublicKey) string {
	sum := sha256.Sum256(slices.Concat(key, []byte(name)))
	return returningStem(name) + "-" + hex.EncodeToString(sum[:suffixSize/2])
}

// returningStem shortens name so that it is still a valid member name with a suffix.
func returningStem(name string) string {
	return strings.TrimRight(name[:min(len(name), ledger.MaxMemberName-1-suffixSize)], "-_")
}

// nameOf returns the name of the member that a log entry lists, and whether the entry uses a returningName.
func (s *snapshot) nameOf(listed ledger.Member) (name string, returning bool) {
	for _, m := range s.members {
		if m.Removed && strings.HasPrefix(listed.Name, returningStem(m.Name)) &&
			listed.Name == returningName(m.Name, listed.Key) {
			return m.Name, true
		}
	}
	return listed.Name, false
}

// listedName returns the name that m has in the founder's log.
func (m *member) listedName() string {
	if m.returning {
		return returningName(m.Name, m.Key)
	}
	return m.Name
}

// nameToList returns the name to put in the founder's log for an invitation, so that the newcomer cannot change what
// NAME/REPO:TAG refers to. It returns an error if the name is in use, and cannot be invited again.
func (l *List) nameToList(invited ledger.Member) (string, error) {
	snap, name := l.snapshot.Load(), invited.Name
	if has := snap.current(name); has != nil && has.Until.IsZero() {
		return "", fmt.Errorf("%w: %s is a member of %s already", api.ErrMemberExists, name, l.Invitation().Network)
	}
	if invited.ReadOnly || snap.keeperOf(name) != "" {
		return name, nil
	}
	holder := snap.authors[name]
	taken := holder != "" && l.mayHaveReleased(holder, 0)
	for _, m := range snap.members {
		for id, size := range m.Logs {
			taken = taken || (m.Name == name && l.mayHaveReleased(id, size))
		}
	}
	switch {
	case !taken:
		return name, nil
	case slices.ContainsFunc(snap.members, func(m *member) bool { return m.Name == name && m.Removed }):
		return returningName(name, invited.Key), nil
	}
	return "", fmt.Errorf("%w: images were released as %s/REPO:TAG, and a new %[2]s would change what these names "+
		"mean; invite another name, such as %[2]s2", api.ErrMemberExists, name)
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
