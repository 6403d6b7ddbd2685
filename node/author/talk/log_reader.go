package talk

import (
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// messagesBy returns an author's valid entries about a repository, in log order. It reads the log only if they are
// not cached.
func (t *Talk) messagesBy(b *board, author ledger.AuthorID) ([]*message, error) {
	if all, ok := b.byAuthor[author]; ok {
		return all, nil
	}
	var places []store.EntryAt
	err := t.deps.Entries.EachAbout(string(ledger.TalkSubject(b.repo)), author, func(at store.EntryAt) bool {
		places = appendBounded(places, at)
		return true
	})
	if err != nil {
		return nil, err
	}
	var all []*message
	for _, at := range places {
		if x := t.messageAt(b.repo, at); x != nil {
			all = append(all, x)
		}
	}
	b.byAuthor[author] = all
	return all, nil
}

// updateMessages updates b, a repository's cached discussion, for a new log entry. A new message is appended. Any
// other entry may invalidate earlier messages, so its author's messages are dropped from the cache.
func (t *Talk) updateMessages(b *board, event logEvent) {
	author := event.at.Author
	if event.repo != "" && b.writers != nil {
		b.writers[author] = true
	}
	all, isCached := b.byAuthor[author]
	if isCached && event.repo != "" && (len(all) == 0 || all[len(all)-1].at.Index < event.at.Index) {
		if x := t.messageAt(b.repo, event.at); x != nil {
			b.byAuthor[author] = appendBounded(all, x)
			return
		}
	}
	delete(b.byAuthor, author)
}

// appendBounded appends v to all, and keeps the last maxEntriesPerAuthor elements.
func appendBounded[T any](all []T, v T) []T {
	return append(all[max(len(all)+1-maxEntriesPerAuthor, 0):], v)
}

// messageAt reads one log entry. It returns nil unless that is a valid message about repo.
func (t *Talk) messageAt(repo string, at store.EntryAt) *message {
	e, whyVoid, err := t.deps.Catalog.EntryAt(at)
	if err != nil {
		return nil // the log was evicted or replaced
	}
	a, ok := e.Statement.(*ledger.Attest)
	if !ok {
		return nil
	}
	said, ok := ledger.TalkIn(a)
	if !ok || said.Repo != repo || (whyVoid != "" && said.Act != ledger.TalkTakeBack) {
		return nil
	}
	x := newMessage(said, at)
	x.takenBack = t.ownTextsTakenBack(x)
	return x
}

// writersOf returns every author who has an entry about b's repository. The caller must not change the result.
func (t *Talk) writersOf(b *board) (map[ledger.AuthorID]bool, error) {
	if b.writers != nil {
		return b.writers, nil
	}
	all := map[ledger.AuthorID]bool{}
	err := t.deps.Entries.EachAbout(string(ledger.TalkSubject(b.repo)), "", func(at store.EntryAt) bool {
		all[at.Author] = true
		return true
	})
	if err != nil {
		return nil, err
	}
	b.writers = all
	return all, nil
}

// cachedMessage returns the cached message at a position in a log, or nil.
func (b *board) cachedMessage(at store.EntryAt) *message {
	all := b.byAuthor[at.Author]
	i, ok := slices.BinarySearchFunc(all, at.Index, func(x *message, index uint64) int {
		return cmp.Compare(x.at.Index, index)
	})
	if !ok {
		return nil
	}
	return all[i]
}
