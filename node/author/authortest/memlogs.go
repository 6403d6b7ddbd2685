package authortest

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/store"
)

// MemLogs holds the logs of named authors in memory. It stands in for the subject index, the catalog and the syncer.
// Services that share one behave like nodes whose logs are always in sync.
type MemLogs struct {
	Ledger *ledger.Ledger
	t      testing.TB

	mu          sync.Mutex
	authors     map[string]*identity.Author
	about       map[string][]store.EntryAt // attestations by subject
	subscribers []func([]*ledger.Entry)
}

// NewMemLogs returns a MemLogs without authors.
func NewMemLogs(t testing.TB) *MemLogs {
	return &MemLogs{
		Ledger:  ledger.New(ledger.NewMem(), "public"),
		t:       t,
		authors: map[string]*identity.Author{},
		about:   map[string][]store.EntryAt{},
	}
}

// Named returns the author with the given name. A new author starts with a release of app:1.
func (l *MemLogs) Named(name string) *identity.Author {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.authors[name] == nil {
		a := NewAuthor(l.t)
		a.Release(l.t, "1", FakeInfohash)
		ImportLog(l.t, l.Ledger, a)
		l.authors[name] = &identity.Author{ID: a.ID, Key: a.Key}
	}
	return l.authors[name]
}

// Append signs and indexes a statement, and returns the index of its entry.
func (l *MemLogs) Append(by *identity.Author, st ledger.Statement) (uint64, error) {
	p, err := l.Ledger.Append(l.t.Context(), by.ID, []ledger.Key{by.Key}, st)
	if err != nil {
		return 0, err
	}
	e, _, err := l.EntryAt(store.EntryAt{Author: by.ID, Index: p.Index})
	if err != nil {
		return 0, err
	}
	l.Index(e)
	return e.Index, nil
}

// Index records the subject of an entry in l.Ledger, and passes the entry to the subscribers.
func (l *MemLogs) Index(e *ledger.Entry) {
	at := store.EntryAt{Author: e.Author, Index: e.Index}
	l.mu.Lock()
	if a, ok := e.Statement.(*ledger.Attest); ok && !slices.Contains(l.about[string(a.Subject)], at) {
		l.about[string(a.Subject)] = append(l.about[string(a.Subject)], at)
	}
	subscribers := l.subscribers
	l.mu.Unlock()
	for _, f := range subscribers {
		f([]*ledger.Entry{e})
	}
}

// Subscribe registers f to receive indexed entries.
func (l *MemLogs) Subscribe(f func([]*ledger.Entry)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.subscribers = append(l.subscribers, f)
}

// EachAbout yields the attestations about subject, oldest first. If by is not empty, it yields only that author's.
func (l *MemLogs) EachAbout(subject string, by ledger.AuthorID, yield func(store.EntryAt) bool) error {
	l.mu.Lock()
	all := l.about[subject]
	l.mu.Unlock()
	for _, at := range all {
		if (by == "" || by == at.Author) && !yield(at) {
			break
		}
	}
	return nil
}

// EntryAt returns the log entry at the given position. why is the reason that it is no longer valid, or "".
func (l *MemLogs) EntryAt(at store.EntryAt) (e *ledger.Entry, why string, err error) {
	leaves, err := l.Ledger.Leaves(at.Author, at.Index, at.Index+1)
	if err != nil {
		return nil, "", err
	}
	if e, err = ledger.DecodeEntry(at.Author, at.Index, leaves[0]); err != nil {
		return nil, "", err
	}
	why, err = l.Ledger.Stands(e)
	return e, why, err
}

// ResolveAuthor returns the ID of l.Named(name).
func (l *MemLogs) ResolveAuthor(name string) (ledger.AuthorID, error) { return l.Named(name).ID, nil }

// NameOf returns the name of an author, or the ID if it has none.
func (l *MemLogs) NameOf(id ledger.AuthorID) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	for name, a := range l.authors {
		if a.ID == id {
			return name
		}
	}
	return string(id)
}

// FetchLog is a stub that downloads nothing and returns false, as if no peer had the author's log.
func (*MemLogs) FetchLog(context.Context, ledger.AuthorID) bool { return false }

// Refresh is a stub that always reports the author's log as up to date.
func (*MemLogs) Refresh(context.Context, ledger.AuthorID) (bool, error) { return true, nil }
