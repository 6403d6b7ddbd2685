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
	// returning is true if the key was invited after a publisher of the same name was removed. The name then stays
	// with that publisher's author.
	returning bool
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
	restrictions, err := l.Restrictions(founder)
	if err != nil {
		return nil, err
	}
	for _, e := range restrictions {
		out.restrict(listEntryOf(e, true))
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
	if applies := e.isValid || (isFrozen && m.Removed); !applies {
		return
	}
	known := s.byKey[keyID(m.Key)]
	switch {
	case known == nil:
		var returning bool
		m.Name, returning = s.nameOf(m)
		joined := e.Index
		if extended := s.current(m.Name); extended != nil {
			joined = extended.joined
		}
		s.byKey[keyID(m.Key)] = &member{Member: m, entry: e.Index, joined: joined, returning: returning}
		s.members = append(s.members, s.byKey[keyID(m.Key)])
	case m.Removed && !known.Removed:
		known.Removed, known.Logs = true, m.Logs
	}
}

// restrict applies a removal or withdrawal from any history of the founder's frozen log. It gives nobody a name, and
// admits no further entry of a member's log.
func (s *snapshot) restrict(e listEntry) {
	if e.withdrawal != nil {
		s.addWithdrawal(e, true)
	}
	if e.member == nil {
		return
	}
	switch known := s.member(e.member.Key); {
	case known == nil:
		e.member.Logs, e.Index = nil, 0 // the local log has no invitation
	case known.Removed:
		logs := map[ledger.AuthorID]uint64{}
		for id, size := range known.Logs {
			if other, ok := e.member.Logs[id]; ok {
				logs[id] = min(size, other)
			}
		}
		known.Logs = logs
	}
	s.add(e, true)
}

// suffixSize is how many characters of an author id are appended to a network member's name, if that member publishes
// as several authors.
const suffixSize = 8

// assignNames builds the maps between member names and author ids. A name refers to its member's first author; further
// authors get an id suffix. If a name was reused after a removal, the newest member with an author gets it. Inviting a
// current or returning member does not change what the name refers to. An author that belongs to several members is
// displayed under the newest one's name, but all their names resolve to it.
func (s *snapshot) assignNames() {
	s.names, s.authors = map[ledger.AuthorID]string{}, map[string]ledger.AuthorID{}
	newestFirst := func(a, b *member) int { return cmp.Compare(b.joined, a.joined) }
	all := slices.SortedStableFunc(slices.Values(s.members), newestFirst)
	// Returning members come last, when it is known who has their names.
	for _, returning := range []bool{false, true} {
		for _, m := range all {
			if m.returning == returning {
				s.claimNames(m)
			}
		}
	}
	for _, m := range all {
		for _, id := range m.publishers() {
			for _, name := range []string{m.Name, suffixedName(m.Name, id)} {
				if s.authors[name] == id {
					s.names[id] = cmp.Or(s.names[id], name)
				}
			}
		}
	}
}

// claimNames gives each of m's authors a name that is still free. A returning member never claims the plain name,
// because the log of the author who has it may not have arrived yet.
func (s *snapshot) claimNames(m *member) {
	for _, id := range m.publishers() {
		name := m.Name
		if holder := s.authors[name]; holder != id && (holder != "" || m.returning) {
			name = suffixedName(name, id)
		}
		s.authors[name] = cmp.Or(s.authors[name], id)
	}
}

func suffixedName(name string, id ledger.AuthorID) string {
	return name + "-" + string(id[len(id)-suffixSize:])
}

// publishers returns the authors of m whose releases count, earliest first.
func (m *member) publishers() (ids []ledger.AuthorID) {
	for _, a := range m.authors {
		if _, counts := m.Logs[a.id]; !m.ReadOnly && (!m.Removed || counts) {
			ids = append(ids, a.id)
		}
	}
	return ids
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
