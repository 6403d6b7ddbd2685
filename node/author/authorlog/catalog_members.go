package authorlog

import (
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// MemberList says whose logs belong to a private network, and what their authors are called.
type MemberList interface {
	Withdrawals
	// CheckAppend returns an error if membership does not allow appending leaves to author's log at index from. The
	// leaves are not verified yet.
	CheckAppend(author ledger.AuthorID, from uint64, leaves [][]byte) error
	// AuthorOf returns the author of the member with the given name, or "".
	AuthorOf(name string) ledger.AuthorID
	// Names maps the members' authors to their names. Callers must not modify the map.
	Names() map[ledger.AuthorID]string
	// IsMember reports whether an author belongs to a member who was not removed.
	IsMember(ledger.AuthorID) bool
	// Prefix returns this node's name for the private network. Image names may start with it: NETWORK/AUTHOR/REPO.
	Prefix() string
	// OnEntries is called with newly indexed entries.
	OnEntries([]*ledger.Entry)
}

// Members returns the member list. In an open network the list is empty and accepts every log.
func (c *Catalog) Members() MemberList {
	if c.deps.Members != nil {
		return c.deps.Members
	}
	return openMembership{}
}

// IsPrivate reports whether the network is restricted to members.
func (c *Catalog) IsPrivate() bool { return c.deps.Members != nil }

type openMembership struct{}

func (openMembership) CheckAppend(ledger.AuthorID, uint64, [][]byte) error { return nil }
func (openMembership) AuthorOf(string) ledger.AuthorID                     { return "" }
func (openMembership) Names() map[ledger.AuthorID]string                   { return nil }
func (openMembership) IsMember(ledger.AuthorID) bool                       { return false }
func (openMembership) MayWithdraw(ledger.AuthorID) bool                    { return false }
func (openMembership) FindWithdrawal(ledger.Withdrawal) (uint64, bool)     { return 0, false }
func (openMembership) AffectedAuthors([]*ledger.Entry) []ledger.AuthorID   { return nil }
func (openMembership) Prefix() string                                      { return "" }
func (openMembership) OnEntries([]*ledger.Entry)                           {}

// OnMembersChanged handles a change to a private network's member list. It updates the search ranking, which prefers
// members, and syncs with a few peers to fetch logs that were refused because their authors were not members.
func (syncer *Syncer) OnMembersChanged() {
	if err := syncer.deps.Catalog.updateRanking(); err != nil {
		syncer.log.Warn("search results still follow the earlier list of members", "err", err)
	}
	peers := syncer.deps.Net.Connected()
	for _, p := range peers[:min(len(peers), memberResyncPeers)] {
		syncer.enqueue(syncJob{from: p})
	}
}

// memberResyncPeers is the number of peers to sync with right after a membership change. The periodic sync covers the
// rest.
const memberResyncPeers = 3

func describeMemberAttest(a *ledger.Attest) string {
	e := &ledger.Entry{Author: ledger.AuthorID(a.Name), Statement: a}
	if w, ok := ledger.WithdrawalIn(e); ok {
		return "withdraws " + w.String() + " of " + string(w.Author)
	}
	m, ok := ledger.MemberIn(e)
	switch {
	case !ok:
		return "belongs to a member of the network"
	case m.Removed:
		return "removes the member " + m.Name
	}
	says := "invites " + m.Name
	if m.ReadOnly {
		says += ", read-only"
	}
	if !m.Until.IsZero() {
		says += ", until " + m.Until.Format(time.DateOnly)
	}
	return says
}
