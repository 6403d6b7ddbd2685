package members

import (
	"cmp"
	"crypto/ed25519"
	"maps"
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// keyID is the public key of a private network's member, as a string so that it can be a map key.
type keyID string

// member is one entry in a private network's member list: a key that the network's founder invited.
type member struct {
	ledger.Member        // from the invitation; Removed and Logs come from the removal
	entry         uint64 // index of the invitation in the founder's log
	authors       []author
	// joined is the index, in the founder's log, of the member's original invitation. It differs from entry if the
	// same name was invited again without having been removed.
	joined uint64
}

type author struct {
	id    ledger.AuthorID
	since int64
}

// A snapshot is the member list at one moment. It is immutable.
type snapshot struct {
	members []*member // everyone invited to the network, in the order of their invitations
	byKey   map[keyID]*member
	keysOf  map[ledger.AuthorID][]keyID // member keys in each author's log, even if the founder has not listed them
	names   map[ledger.AuthorID]string
	authors map[string]ledger.AuthorID
	size    uint64 // number of entries in the network founder's log
	synced  bool   // this node has received at least one invitation or removal entry, valid or not
	// withdrawals holds the founder's valid revocations of former members' releases, by author. If all revocations for
	// an author were invalidated, the author maps to an empty slice.
	withdrawals map[ledger.AuthorID][]withdrawal
}

// readSnapshot builds the member list of founder's private network from the stored log entries.
func readSnapshot(index subjectIndex, c *entryCache, l *ledger.Ledger, founder ledger.AuthorID) (*snapshot, error) {
	out := &snapshot{
		byKey:       map[keyID]*member{},
		keysOf:      map[ledger.AuthorID][]keyID{},
		withdrawals: map[ledger.AuthorID][]withdrawal{},
	}
	if head, err := l.Head(founder); err == nil {
		out.size = head.Size
	}
	entries, err := listEntries(index, c)
	if err != nil {
		return nil, err
	}
	_, err = l.Fault(founder)
	isFrozen := err == nil
	since := map[keyID][]author{}
	for _, e := range entries {
		if e.member != nil && e.Author == founder {
			out.add(e, isFrozen)
		} else if e.withdrawal != nil && e.Author == founder {
			out.addWithdrawal(e, isFrozen)
		} else if m := e.membership; m != nil && m.Founder == founder && e.Author != founder &&
			!slices.Contains(out.keysOf[e.Author], keyID(m.Key)) {
			out.keysOf[e.Author] = append(out.keysOf[e.Author], keyID(m.Key))
			since[keyID(m.Key)] = append(since[keyID(m.Key)], author{e.Author, m.Since.Unix()})
		}
	}
	for _, m := range out.members {
		m.authors = slices.SortedFunc(slices.Values(since[keyID(m.Key)]), func(a, b author) int {
			return cmp.Or(cmp.Compare(a.since, b.since), cmp.Compare(a.id, b.id))
		})
		if out.isFounder(m) {
			m.authors = slices.Insert(m.authors, 0, author{id: founder})
		}
	}
	out.assignNames()
	return out, nil
}

// add applies the invitation or removal in the founder's log entry e to the member list. It ignores entries that
// the founder invalidated after a key theft. If the log is frozen because of a fork, removals still apply, so that a
// fork cannot readmit anyone.
func (s *snapshot) add(e listEntry, isFrozen bool) {
	s.synced = true
	m := *e.member
	if applies := e.isValid || isFrozen && m.Removed; !applies {
		return
	}
	known := s.byKey[keyID(m.Key)]
	switch {
	case known == nil:
		joined := e.Index
		if extended := s.current(m.Name); extended != nil {
			joined = extended.joined
		}
		s.byKey[keyID(m.Key)] = &member{Member: m, entry: e.Index, joined: joined}
		s.members = append(s.members, s.byKey[keyID(m.Key)])
	case m.Removed && !known.Removed:
		known.Removed, known.Logs = true, m.Logs
	}
}

// suffixSize is how many characters of an author id are appended to a network member's name, if that member publishes
// as several authors.
const suffixSize = 8

// assignNames builds the maps between member names and author ids. A name refers to its member's first author; further
// authors get an id suffix. If a name was reused after a removal, the newest member with an author gets it. Inviting a
// current member again does not change what the name refers to. An author that belongs to several members is displayed
// under the newest one's name, but all their names resolve to it.
func (s *snapshot) assignNames() {
	s.names, s.authors = map[ledger.AuthorID]string{}, map[string]ledger.AuthorID{}
	newestFirst := func(a, b *member) int { return cmp.Compare(b.joined, a.joined) }
	for _, m := range slices.SortedStableFunc(slices.Values(s.members), newestFirst) {
		for _, a := range m.authors {
			if _, counts := m.Logs[a.id]; m.ReadOnly || m.Removed && !counts {
				continue
			}
			name := m.Name
			if other, taken := s.authors[name]; taken && other != a.id {
				name += "-" + string(a.id[len(a.id)-suffixSize:])
			}
			if _, taken := s.authors[name]; !taken {
				s.authors[name] = a.id
				s.names[a.id] = cmp.Or(s.names[a.id], name)
			}
		}
	}
}

// current returns the newest member with the given name who has not been removed, or nil.
func (s *snapshot) current(name string) *member {
	for _, m := range slices.Backward(s.members) {
		if m.Name == name && !m.Removed {
			return m
		}
	}
	return nil
}

// mayResolveLater reports whether the member name could still resolve to an author once more logs are downloaded.
func (s *snapshot) mayResolveLater(name string) bool {
	if len(s.members) == 0 {
		return ledger.CheckMemberName(name) == nil
	}
	return slices.ContainsFunc(s.members, func(m *member) bool {
		return m.Name == name && !m.ReadOnly && (!m.Removed || len(m.Logs) > 0)
	})
}

func (s *snapshot) member(key ed25519.PublicKey) *member { return s.byKey[keyID(key)] }

// equal reports whether s and other list the same members of the private network, under the same names.
func (s *snapshot) equal(other *snapshot) bool {
	return maps.Equal(s.names, other.names) && slices.EqualFunc(s.members, other.members, func(a, b *member) bool {
		return a.Key.Equal(b.Key) && a.Removed == b.Removed
	})
}

func (s *snapshot) permissionOf(who *member) string {
	switch {
	case s.isFounder(who):
		return "invite"
	case who.ReadOnly:
		return "read"
	}
	return "publish"
}
