package talk

import (
	"cmp"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// inbox says which texts of strangers this author sees.
type inbox struct {
	taken map[*text]bool
	more  map[string]int // by repository: the questions that found no room
}

// question is what one stranger says in one thread.
type question struct {
	repo          string
	texts         []*text
	vouches, work int
	nth           int // of this stranger's questions, so that one cannot crowd the others out
	isHere        bool
}

// fillInbox takes the open questions with most vouches and work. The caller holds mu, and has caught up.
func (t *Talk) fillInbox() (*inbox, error) {
	if t.inbox != nil {
		return t.inbox, nil
	}
	var all []*question
	asked := map[ledger.AuthorID]int{}
	for _, repo := range slices.Sorted(slices.Values(t.notes.all(aboutKey))) {
		if owner, _ := ownerOf(repo); owner != t.Me.ID {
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
		return cmp.Or(cmp.Compare(b.vouches, a.vouches), cmp.Compare(a.nth/perDay, b.nth/perDay), cmp.Compare(b.work, a.work), cmp.Compare(a.nth, b.nth), trueFirst(a.isHere, b.isHere))
	})
	t.inbox = &inbox{taken: map[*text]bool{}, more: map[string]int{}}
	for i, q := range all {
		if i >= maxStrangers {
			t.inbox.more[q.repo]++
			continue
		}
		for _, x := range q.texts[:min(len(q.texts), perDay)] {
			t.inbox.taken[x] = true
		}
	}
	return t.inbox, nil
}

func (t *Talk) questionsIn(repo string, th *thread, asked map[ledger.AuthorID]int) (all []*question) {
	by := map[ledger.AuthorID]*question{}
	for _, x := range th.texts {
		author := x.at.Author
		if h, isRead := t.headers[x.Text]; x.rank != byStranger || isRead && !h.fits(x) {
			continue
		}
		if by[author] == nil {
			q := &question{repo: repo, work: t.workOf(author), nth: asked[author], isHere: t.shelf.Has(x.Text)}
			q.vouches, _ = t.Quotas.VouchesFor(author) // else none
			by[author], all = q, append(all, q)
			asked[author]++
		}
		by[author].texts = append(by[author].texts, x)
	}
	return all
}

func (t *Talk) workOf(author ledger.AuthorID) int {
	if _, known := t.worth[author]; !known {
		if e, _, err := t.Catalog.EntryAt(store.EntryAt{Author: author}); err == nil && e.Inception != nil {
			t.worth[author] = e.Inception.Work.Bits
		}
	}
	return t.worth[author]
}

// shown is a repository's talk as the user sees it. It is a copy, which needs no lock.
type shown struct {
	repo      string
	threads   []shownThread
	off       bool
	elsewhere string
	more      int
	unheard   []ledger.AuthorID // who were answered, and whose logs are not here
}

type shownThread struct {
	place, id      string
	texts          []text
	closed, hidden bool
}

// shownOf is the talk about some repositories.
func (t *Talk) shownOf(repos ...string) (all []shown, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.catchUp()
	for _, repo := range repos {
		one, err := t.shownOne(repo)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// keptUp is all talk that is kept up to date.
func (t *Talk) keptUp() ([]shown, error) {
	t.mu.Lock() // nobody is between hearing and noting
	t.heardMu.Lock()
	isQuiet := t.heard == nil && len(t.notes.all(aboutKey)) == 0
	t.heardMu.Unlock()
	t.mu.Unlock()
	if isQuiet {
		return nil, nil
	}
	if _, err := t.shownOf(); err != nil { // there may be more of it by now
		return nil, err
	}
	return t.shownOf(t.notes.all(aboutKey)...)
}

func (t *Talk) shownOne(repo string) (shown, error) {
	b, err := t.board(repo)
	if err != nil {
		return shown{}, err
	}
	in, out := &inbox{}, shown{repo: repo, off: b.off, elsewhere: b.elsewhere}
	if owner, _ := ownerOf(repo); owner == t.Me.ID && len(b.threads) > 0 {
		t.keepUp(repo)
		if in, err = t.fillInbox(); err != nil {
			return shown{}, err
		}
	}
	out.more = in.more[repo]
	for _, th := range b.threads {
		one, isMine := shownThread{place: th.place, id: th.id, closed: th.closed, hidden: th.hidden}, false
		for _, x := range th.texts {
			if h, isRead := t.headers[x.Text]; (x.rank != byStranger || in.taken[x]) && (!isRead || h.fits(x)) {
				one.texts, isMine = append(one.texts, *x), isMine || x.rank != isPublic
			}
			if author, index, ok := ledger.ParseTalkPlace(x.Reply); ok && x.published && !slices.ContainsFunc(b.said[author], func(x *text) bool { return x.at.Index == index }) {
				out.unheard = append(out.unheard, author)
			}
		}
		if n := len(one.texts); n > maxTexts {
			one.texts = slices.Delete(one.texts, 1, n+1-maxTexts)
		}
		if len(one.texts) > 0 && (isMine || len(out.threads) < maxThreads) {
			out.threads = append(out.threads, one)
		}
	}
	return out, nil
}

func trueFirst(a, b bool) int {
	return cmp.Compare(map[bool]int{false: 1}[a], map[bool]int{false: 1}[b])
}
