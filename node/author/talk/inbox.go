package talk

import (
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// inbox selects the messages from untrusted authors that the repository owner sees.
type inbox struct {
	admitted map[*message]bool
	overflow map[string]int // by repository: the number of questions that did not fit
}

// question holds one untrusted author's messages in one thread.
type question struct {
	repo          string
	messages      []*message
	vouches, work int
	nth           int // position among this author's questions; a sort key, so that one author cannot fill the inbox
	isLocal       bool
}

// fillInbox selects up to maxUntrusted open questions from untrusted authors to show to the repository owner. It
// prefers authors for whom more people vouch, and then those with more proof of work. The result is cached. The caller
// holds mu and has called applyEvents.
func (t *Talk) fillInbox() (*inbox, error) {
	if t.inbox != nil {
		return t.inbox, nil
	}
	var all []*question
	asked := map[ledger.AuthorID]int{}
	for _, repo := range slices.Sorted(slices.Values(t.flags.all(aboutKey))) {
		if owner, _ := ownerOf(repo); owner != t.deps.Me.ID {
			continue
		}
		b, err := t.board(repo)
		if err != nil {
			return nil, err
		}
		for _, th := range slices.Backward(b.threads) {
			all = append(all, t.questionsIn(repo, th, asked)...)
		}
	}
	slices.SortStableFunc(all, func(a, b *question) int {
		return cmp.Or(cmp.Compare(b.vouches, a.vouches), cmp.Compare(a.nth/maxPerDay, b.nth/maxPerDay),
			cmp.Compare(b.work, a.work), cmp.Compare(a.nth, b.nth), trueFirst(a.isLocal, b.isLocal))
	})
	t.inbox = &inbox{admitted: map[*message]bool{}, overflow: map[string]int{}}
	for i, q := range all {
		if i >= maxUntrusted {
			t.inbox.overflow[q.repo]++
			continue
		}
		for _, x := range q.messages[:min(len(q.messages), maxPerDay)] {
			t.inbox.admitted[x] = true
		}
	}
	return t.inbox, nil
}

func (t *Talk) questionsIn(repo string, th *thread, asked map[ledger.AuthorID]int) (all []*question) {
	by := map[ledger.AuthorID]*question{}
	for _, x := range th.messages {
		author := x.at.Author
		if h, isRead := t.headers[x.Text]; x.rank != rankUntrusted || (isRead && !h.matches(x)) {
			continue
		}
		if by[author] == nil {
			q := &question{repo: repo, work: t.workOf(author), nth: asked[author], isLocal: t.public.Has(x.Text)}
			q.vouches, _ = t.deps.VouchesFor(author) // zero on error
			by[author], all = q, append(all, q)
			asked[author]++
		}
		by[author].messages = append(by[author].messages, x)
	}
	return all
}

func (t *Talk) workOf(author ledger.AuthorID) int {
	if _, known := t.workBits[author]; !known {
		if e, _, err := t.deps.Catalog.EntryAt(store.EntryAt{Author: author}); err == nil && e.Inception != nil {
			t.workBits[author] = e.Inception.Work.Bits
		}
	}
	return t.workBits[author]
}

// boardView is a snapshot of the discussion threads about one repository that the user can see. It can be used without
// a lock.
type boardView struct {
	repo        string
	threads     []threadView
	off         bool
	redirect    string
	overflow    int
	missingLogs []ledger.AuthorID // authors whose logs must be fetched, because replies refer to missing messages
}

type threadView struct {
	rootKey, id    string
	messages       []message
	closed, hidden bool
}

// viewsOf returns a snapshot of the visible discussion threads of each repository in repos, after processing any new
// log entries.
func (t *Talk) viewsOf(repos ...string) (all []boardView, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.applyEvents()
	for _, repo := range repos {
		one, err := t.viewOf(repo)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// trackedViews returns a snapshot of the visible discussion threads of every repository whose threads this node keeps
// up to date.
func (t *Talk) trackedViews() ([]boardView, error) {
	t.mu.Lock() // applyEvents must not be midway between events and flags
	t.eventsMu.Lock()
	isQuiet := t.events == nil && len(t.flags.all(aboutKey)) == 0
	t.eventsMu.Unlock()
	t.mu.Unlock()
	if isQuiet {
		return nil, nil
	}
	if _, err := t.viewsOf(); err != nil { // pending events may add tracked repositories
		return nil, err
	}
	return t.viewsOf(t.flags.all(aboutKey)...)
}

func (t *Talk) viewOf(repo string) (boardView, error) {
	b, err := t.board(repo)
	if err != nil {
		return boardView{}, err
	}
	in, out := &inbox{}, boardView{repo: repo, off: b.off, redirect: b.redirect}
	if owner, _ := ownerOf(repo); owner == t.deps.Me.ID && len(b.threads) > 0 {
		t.track(repo)
		if in, err = t.fillInbox(); err != nil {
			return boardView{}, err
		}
	}
	out.threads = make([]threadView, 0, len(b.threads))
	out.overflow = in.overflow[repo]
	for _, th := range b.threads {
		one, isMine := threadView{rootKey: th.rootKey, id: th.id, closed: th.closed, hidden: th.hidden}, false
		for _, x := range th.messages {
			if h, isRead := t.headers[x.Text]; (x.rank != rankUntrusted || in.admitted[x]) && (!isRead || h.matches(x)) {
				one.messages, isMine = append(one.messages, *x), isMine || x.rank != rankPublic
			}
			if x.published && x.parent.Author != "" && b.cachedMessage(x.parent) == nil {
				out.missingLogs = append(out.missingLogs, x.parent.Author)
			}
		}
		if n := len(one.messages); n > maxTexts {
			one.messages = slices.Delete(one.messages, 1, n+1-maxTexts)
		}
		if len(one.messages) > 0 && (isMine || len(out.threads) < maxThreads) {
			out.threads = append(out.threads, one)
		}
	}
	return out, nil
}

func trueFirst(a, b bool) int {
	return cmp.Compare(map[bool]int{false: 1}[a], map[bool]int{false: 1}[b])
}
