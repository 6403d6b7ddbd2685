package members

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"maps"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// keyID is a member's key, for maps.
type keyID string

// member is a key that the founder listed.
type member struct {
	ledger.Member        // as it was invited; Removed and Logs are of its removal
	entry         uint64 // of the invitation, in the founder's log
	authors       []author
}

type author struct {
	id    ledger.AuthorID
	since int64
}

// memberList is what the logs here say. It is never changed.
type memberList struct {
	members []*member // in the order of their invitations
	byKey   map[keyID]*member
	keysOf  map[ledger.AuthorID][]keyID // listed or not
	names   map[ledger.AuthorID]string
	authors map[string]ledger.AuthorID
	size    uint64 // of the founder's log
}

// readList reads all entries about members.
func readList(s *store.Store, l *ledger.Ledger, founder ledger.AuthorID) (*memberList, error) {
	out := &memberList{byKey: map[keyID]*member{}, keysOf: map[ledger.AuthorID][]keyID{}}
	if head, err := l.Head(founder); err == nil {
		out.size = head.Size
	}
	var places []store.EntryAt
	if err := s.EachAbout(string(ledger.MembersSubject), "", func(at store.EntryAt) bool { places = append(places, at); return true }); err != nil {
		return nil, err
	}
	since := map[keyID][]author{}
	for _, at := range places {
		e, err := entryAt(l, at)
		if err != nil {
			return nil, err
		}
		if e == nil {
			continue
		}
		if m, ok := ledger.MemberIn(e); ok && e.Author == founder {
			if err := out.add(l, e, m); err != nil {
				return nil, err
			}
		} else if m, ok := ledger.MembershipIn(e); ok && m.Founder == founder && e.Author != founder && !slices.Contains(out.keysOf[e.Author], keyID(m.Key)) {
			out.keysOf[e.Author] = append(out.keysOf[e.Author], keyID(m.Key))
			since[keyID(m.Key)] = append(since[keyID(m.Key)], author{e.Author, m.Since.Unix()})
		}
	}
	for i, m := range out.members {
		m.authors = slices.SortedFunc(slices.Values(since[keyID(m.Key)]), func(a, b author) int { return cmp.Or(cmp.Compare(a.since, b.since), cmp.Compare(a.id, b.id)) })
		if i == 0 {
			m.authors = slices.Insert(m.authors, 0, author{id: founder})
		}
	}
	out.assignNames()
	return out, nil
}

// entryAt is nil where a log was replaced by a shorter one, or is gone.
func entryAt(l *ledger.Ledger, at store.EntryAt) (*ledger.Entry, error) {
	head, err := l.Head(at.Author)
	if errors.Is(err, ledger.ErrUnknownAuthor) || err == nil && at.Index >= head.Size {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	leaves, err := l.Leaves(at.Author, at.Index, at.Index+1)
	if err != nil {
		return nil, err
	}
	return ledger.DecodeEntry(at.Author, at.Index, leaves[0])
}

// add takes an entry of the founder. What a thief of the founder's key wrote counts no longer once the founder has
// recovered. While the log is only frozen, removals still count: a fork must let nobody back in.
func (l *memberList) add(led *ledger.Ledger, e *ledger.Entry, m ledger.Member) error {
	why, err := led.Stands(e)
	if err != nil {
		return err
	}
	if why != "" {
		if _, err := led.Fault(e.Author); err != nil || !m.Removed {
			return nil //nolint:nilerr // there is no fault
		}
	}
	known := l.byKey[keyID(m.Key)]
	switch {
	case known == nil:
		l.byKey[keyID(m.Key)] = &member{Member: m, entry: e.Index}
		l.members = append(l.members, l.byKey[keyID(m.Key)])
	case m.Removed && !known.Removed:
		known.Removed, known.Logs = true, m.Logs
	}
	return nil
}

// suffixSize is how much of an id tells the further authors of a member apart.
const suffixSize = 8

// assignNames gives a name to the earliest author of the latest member who has that name and an author. An author of several
// members has the latest one's name, and is found by all.
func (l *memberList) assignNames() {
	l.names, l.authors = map[ledger.AuthorID]string{}, map[string]ledger.AuthorID{}
	for _, m := range slices.Backward(l.members) {
		for _, a := range m.authors {
			if _, counts := m.Logs[a.id]; m.ReadOnly || m.Removed && !counts {
				continue
			}
			name := m.Name
			if other, taken := l.authors[name]; taken && other != a.id {
				name += "-" + string(a.id[len(a.id)-suffixSize:])
			}
			if _, taken := l.authors[name]; !taken {
				l.authors[name] = a.id
				l.names[a.id] = cmp.Or(l.names[a.id], name)
			}
		}
	}
}

// current is the latest member of a name who was not removed, or nil.
func (l *memberList) current(name string) *member {
	for _, m := range slices.Backward(l.members) {
		if m.Name == name && !m.Removed {
			return m
		}
	}
	return nil
}

// mayResolveLater reports whether logs that are not here yet may give a name an author.
func (l *memberList) mayResolveLater(name string) bool {
	if len(l.members) == 0 {
		return ledger.CheckMemberName(name) == nil
	}
	return slices.ContainsFunc(l.members, func(m *member) bool {
		return m.Name == name && !m.ReadOnly && (!m.Removed || len(m.Logs) > 0)
	})
}

func (l *memberList) member(key ed25519.PublicKey) *member { return l.byKey[keyID(key)] }

// equal reports whether two lists let in and name the same.
func (l *memberList) equal(other *memberList) bool {
	return maps.Equal(l.names, other.names) && slices.EqualFunc(l.members, other.members, func(a, b *member) bool {
		return a.Key.Equal(b.Key) && a.Removed == b.Removed
	})
}
